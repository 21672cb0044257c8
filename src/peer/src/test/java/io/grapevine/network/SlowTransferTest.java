package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A transfer that counted as silence would begin again after each lease, and would never end. */
@Tag("slow")
class SlowTransferTest {
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int PIECES = 24;
  private static final Content SMALL = Content.of("text/plain", new byte[1]);

  private final Content large = Content.of("text/plain", new byte[PIECES * Bytes.MAX_PIECE]);

  @Test
  void payloadThatMakesProgressOutlastsSeveralLeases() throws Exception {
    assertThat(resultOf(throttled(), payload -> payload).digest()).isEqualTo(large.digest());
  }

  @Test
  void resultThatMakesProgressOutlastsSeveralLeases() throws Exception {
    assertThat(resultOf(SMALL, _ -> throttled()).digest()).isEqualTo(large.digest());
  }

  /** The large content, from a source that takes three leases to read. */
  private Content throttled() {
    Bytes.Source source =
        _ -> {
          LockSupport.parkNanos(LEASE.multipliedBy(3).dividedBy(PIECES).toNanos());
          return new byte[Bytes.MAX_PIECE];
        };
    return large.from(Bytes.of(source, large.size()));
  }

  private Content resultOf(Content payload, ScriptedRunner.Script script) throws Exception {
    ScriptedRunner runner = new ScriptedRunner(script);
    var config = Settings.worker(runner.concurrency()).maxPayloadSize(large.size()).config();
    try (TestPeer requester = TestPeer.requester(Networks.OWN, LEASE);
        TestPeer worker = TestPeer.of(Networks.OWN, setup -> setup.worker(config, runner))) {
      requester.connect(worker);
      var request =
          new JobRequest(ScriptedRunner.ECHO, payload, JobOptions.builder().build(), "", null);
      JobId id = ((Submission.Accepted) requester.coordination.submit(request)).job().id();

      Job job = requester.coordination.await(id, PATIENCE).orElseThrow();

      assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(job.attempts()).filteredOn(attempt -> attempt.startedAt() != null).hasSize(1);
      return requester.coordination.store().result(id).orElseThrow();
    }
  }
}
