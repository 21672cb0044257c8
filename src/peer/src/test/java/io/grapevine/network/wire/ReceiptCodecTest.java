package io.grapevine.network.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A worker must not be able to make the outcome that has its receipt invalid for other peers. */
class ReceiptCodecTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());
  private static final JobId JOB = JobId.at(1, 0, 0);

  @Test
  void receiptThatLeavesNoRoomForItsOutcomeIsMalformed() {
    assertThatThrownBy(() -> ReceiptCodec.open(padded(SignedEnvelope.MAX_BYTES)))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void longestReceiptFitsIntoAnOutcome() throws MalformedException {
    Receipt receipt = ReceiptCodec.open(padded(4096));
    Outcome outcome =
        new Outcome(
            JOB,
            new WorkType("echo"),
            JobStatus.SUCCEEDED,
            REQUESTER.peerId(),
            WORKER.peerId(),
            1,
            null,
            receipt);

    // As a further outcome too, it must keep the field that the short form would lose.
    List<Outcome> twice = List.of(outcome, outcome);
    byte[] sealed = OutcomeCodec.seal(REQUESTER, twice).getFirst().signed().array();

    assertThat(OutcomeCodec.open(sealed).outcomes()).isEqualTo(twice);
  }

  /** A valid receipt with an unknown field at the end of its envelope. */
  private static byte[] padded(int size) {
    byte[] plain =
        ReceiptCodec.seal(
                WORKER,
                new AttemptId(JOB, 1),
                REQUESTER.peerId(),
                Digest.of(new byte[0]),
                new Usage(Duration.ZERO, 0, 0))
            .envelope()
            .array();
    byte[] padded = Arrays.copyOf(plain, size);
    int length = size - plain.length - 3;
    padded[plain.length] = 15 << 3 | 2;
    padded[plain.length + 1] = (byte) (length | 0x80);
    padded[plain.length + 2] = (byte) (length >> 7);
    return padded;
  }
}
