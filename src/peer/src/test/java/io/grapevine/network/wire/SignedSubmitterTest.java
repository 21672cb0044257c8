package io.grapevine.network.wire;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.Randomised;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;

class SignedSubmitterTest {
  @Test
  void signatureHoldsForOneRequesterJobTypePayloadAndName() throws MalformedException {
    RandomValues values = new RandomValues(Randomised.ofSeed(1));
    KeyPair requester = KeyPair.generate(new SecureRandom());
    WorkMessage.Award award = values.award();
    JobId job = award.attempt().job();
    WorkType type = award.type();
    Digest payload = award.payloadDigest();
    SignedSubmitter signed = SignedSubmitter.sign(requester, job, type, payload, "ada");

    signed.check(requester.peerId(), award);

    for (SignedSubmitter forged :
        List.of(
            new SignedSubmitter("ben", signed.signature()),
            SignedSubmitter.sign(KeyPair.generate(new SecureRandom()), job, type, payload, "ada"),
            SignedSubmitter.sign(requester, values.jobId(), type, payload, "ada"),
            SignedSubmitter.sign(requester, job, new WorkType("other"), payload, "ada"),
            SignedSubmitter.sign(requester, job, type, values.digest(), "ada"))) {
      assertThatThrownBy(() -> forged.check(requester.peerId(), award))
          .isInstanceOf(MalformedException.class);
    }
  }
}
