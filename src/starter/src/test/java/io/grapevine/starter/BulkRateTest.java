package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.work.WorkResult;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class BulkRateTest {
  @Test
  void eachJobOfABulkCountsAgainstTheRateOfItsClient() {
    try (var applications = new TestApplications()) {
      CoordinationService peer =
          applications
              .start(List.of("grapevine.test=true", "grapevine.jobs.client-rate=1"))
              .getBean(CoordinationService.class);

      assertThat(peer.submitAll(Collections.nCopies(300, jobOf("ada"))))
          .isInstanceOf(BulkSubmission.Accepted.class);

      assertThat(peer.submitAll(List.of(jobOf("ada"))))
          .isInstanceOfSatisfying(
              BulkSubmission.Refused.class,
              refused -> assertThat(refused.reason()).isInstanceOf(Submission.OverQuota.class));
      assertThat(peer.submit(jobOf("ada"))).isInstanceOf(Submission.OverQuota.class);
      assertThat(peer.submit(jobOf("bob"))).isInstanceOf(Submission.Accepted.class);
    }
  }

  private static JobRequest jobOf(String client) {
    return new JobRequest(
        new WorkType("unserved"), WorkResult.json(1).content(), JobOptions.DEFAULTS, client, null);
  }
}
