package io.grapevine.testing;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Test values with defaults that make sense. */
public final class CoordinationSamples {
  public static final Instant T0 = Instant.parse("2030-01-01T00:00:00Z");
  public static final WorkType ECHO = new WorkType("echo");
  public static final PeerId SELF = peer(0);

  private CoordinationSamples() {}

  public static PeerId peer(int number) {
    return PeerId.ofPublicKey(ByteBuffer.allocate(36).putInt(32, number).array());
  }

  public static JobId job(int number) {
    return JobId.at(T0.toEpochMilli() + number, 0, number);
  }

  public static Content content(String text) {
    return Content.of("text/plain", text.getBytes(StandardCharsets.UTF_8));
  }

  public static JobSpec spec(int number, Map<String, String> labels) {
    return new JobSpec(
        job(number),
        ECHO,
        content("payload " + number),
        JobSamples.OPTIONS.toBuilder().labels(labels).build(),
        null,
        "ada");
  }

  public static JobEvent.Submitted submitted(int number) {
    return submitted(number, Map.of());
  }

  public static JobEvent.Submitted submitted(int number, Map<String, String> labels) {
    return new JobEvent.Submitted(job(number), T0.plusMillis(number), spec(number, labels), SELF);
  }

  /** A job that belongs to a batch, or is one if the batch has its number. */
  public static JobEvent.Submitted submittedIn(int number, JobId batch) {
    JobSpec alone = spec(number, Map.of());
    boolean isBatch = batch.equals(alone.id());
    JobSpec spec =
        new JobSpec(
            alone.id(),
            alone.type(),
            isBatch ? Content.of(ListTypes.ITEMS, new byte[] {'1'}) : alone.payload(),
            alone.options(),
            isBatch ? null : batch,
            "ada");
    return new JobEvent.Submitted(spec.id(), T0, spec, SELF);
  }

  public static Outcome refused(JobId job, PeerId requester) {
    return new Outcome(
        job,
        ECHO,
        JobStatus.REFUSED,
        requester,
        null,
        0,
        Failure.permanent(FailureCode.NO_WORKERS, "nobody came"),
        null);
  }

  public static Outcome succeeded(JobId job, PeerId worker, Content result) {
    Receipt receipt =
        new Receipt(
            new AttemptId(job, 1),
            SELF,
            worker,
            result.digest(),
            new Usage(Duration.ofMillis(5), 10, result.size()),
            Bytes.wrap(new byte[] {1}));
    return new Outcome(job, ECHO, JobStatus.SUCCEEDED, SELF, worker, 1, null, receipt);
  }

  public static JobEvent.Concluded concluded(Outcome outcome) {
    return new JobEvent.Concluded(outcome.job(), T0.plusSeconds(1), outcome);
  }

  public static OutcomeEnvelope signed(Outcome outcome) {
    return new OutcomeEnvelope(Bytes.wrap(new byte[] {2}), List.of(outcome));
  }

  public static JobRequest request(String text) {
    return request(text, null);
  }

  public static JobRequest request(String text, @Nullable String key) {
    return new JobRequest(ECHO, content(text), JobOptions.DEFAULTS, "", key);
  }
}
