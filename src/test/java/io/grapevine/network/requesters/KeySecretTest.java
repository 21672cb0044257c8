package io.grapevine.network.requesters;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.KeyClaim;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Digest;
import io.grapevine.job.JobId;
import org.junit.jupiter.api.Test;

class KeySecretTest {
  private static final JobId JOB = JobId.at(1, 0, 1);
  private static final KeySecret OWN = secret(1, "key", 1);

  private static KeySecret secret(int client, String key, int request) {
    return KeySecret.of(
        Digest.of(new byte[client]), new JobJournal.Key(key, Digest.of(new byte[request])));
  }

  @Test
  void claimTellsARepeatedRequestFromAnotherOne() {
    assertThat(OWN.answer(OWN.claim(JOB))).isEqualTo(new Submission.Elsewhere(JOB));
    KeyClaim other = secret(1, "key", 2).claim(JOB);
    assertThat(OWN.hasMade(other)).isTrue();
    assertThat(OWN.answer(other)).isEqualTo(new Submission.KeyConflict(JOB));
  }

  @Test
  void claimIsVoidForAnotherJobOrWithoutTheSecretOfTheClient() {
    KeyClaim seen = OWN.claim(JOB);
    assertThat(OWN.hasMade(new KeyClaim(seen.tag(), JobId.at(2, 0, 2), seen.seal()))).isFalse();
    assertThat(OWN.hasMade(secret(2, "key", 1).claim(JOB))).isFalse();
    assertThat(secret(2, "key", 1).claim(JOB).tag()).isNotEqualTo(seen.tag());
  }
}
