package io.grapevine.storage.backend;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.Success;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.sql.Columns;
import io.grapevine.testing.JobSamples;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Jobs and events for tests of the store. */
public final class StoredJobs {
  public static final PeerId SELF = peer(1_000);
  public static final JobStoreConfig CONFIG =
      JobStores.config(Duration.ofDays(99_999), 1_000, 1 << 20, Duration.ofSeconds(30));

  private StoredJobs() {}

  public static JobEvent.Submitted submitted(int number) {
    return submitted(number, Map.of());
  }

  public static JobEvent.Submitted submitted(int number, Map<String, String> labels) {
    return submitted(number, "ada", options -> options.labels(labels));
  }

  static JobEvent.Submitted submitted(
      int number, String client, UnaryOperator<JobOptionsBuilder> options) {
    JobSpec spec =
        new JobSpec(
            job(number),
            ECHO,
            JobSamples.content("payload " + number),
            options.apply(JobSamples.OPTIONS.toBuilder()).build(),
            null,
            client);
    return new JobEvent.Submitted(job(number), START.plusNanos(number), spec, SELF);
  }

  /** A claim whose first grant is for worker 1, its second for worker 2, and so on. */
  static Claim claim(long lane, int jobs, long maxPayloadSize) {
    List<Grant> grants =
        IntStream.rangeClosed(1, jobs)
            .mapToObj(
                worker ->
                    new Grant(
                        START,
                        peer(worker),
                        ReservationId.NONE,
                        JobSamples.TOKEN,
                        JobSamples.SLOT_ORIGIN,
                        List.of(),
                        false,
                        maxPayloadSize,
                        ChoiceReason.SOONEST))
            .toList();
    return new Claim(lane, SELF, submitted(1).spec(), grants, true, maxPayloadSize);
  }

  static Claim claim(long lane, int jobs) {
    return claim(lane, jobs, Long.MAX_VALUE);
  }

  static Claim claimWithoutAwards(long lane, int jobs) {
    return new Claim(
        lane, SELF, submitted(1).spec(), claim(lane, jobs).grants(), false, Long.MAX_VALUE);
  }

  /** The same submission with a callback. */
  public static JobEvent.Submitted withCallback(JobEvent.Submitted plain, String url) {
    JobSpec old = plain.spec();
    JobOptions options = old.options().toBuilder().callback(url).build();
    JobSpec spec =
        new JobSpec(old.id(), old.type(), old.payload(), options, old.parent(), old.client());
    return new JobEvent.Submitted(plain.job(), plain.at(), spec, plain.requester());
  }

  /** An item of a batch, or the batch itself if the numbers are the same. */
  static JobEvent.Submitted inBatch(int number, int batch) {
    JobEvent.Submitted alone = submitted(number);
    JobSpec spec =
        new JobSpec(
            job(number),
            ECHO,
            number == batch
                ? Content.of(ListTypes.ITEMS, new byte[] {'1'})
                : alone.spec().payload(),
            JobSamples.OPTIONS,
            number == batch ? null : job(batch),
            "ada");
    return new JobEvent.Submitted(job(number), alone.at(), spec, SELF);
  }

  /** A line of a history that has any text, and the right checksum for it. */
  public static String line(int number, String text) {
    byte[] place = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    int checksum = (int) Columns.checksum(place, text.getBytes(UTF_8));
    return HexFormat.of().toHexDigits(checksum) + text + "\n";
  }

  static JobQuery query(JobQuery.Scope scope) {
    return JobQuery.builder(100).scope(scope).build();
  }

  /** What follows the submission of a job that the worker of the same number does. */
  public static List<JobEvent> success(int number, Content result) {
    AttemptId attempt = new AttemptId(job(number), 1);
    PeerId worker = peer(number);
    Outcome outcome =
        new Outcome(
            job(number),
            ECHO,
            JobStatus.SUCCEEDED,
            SELF,
            worker,
            1,
            null,
            JobSamples.receipt(attempt, SELF, worker, result));
    return List.of(
        new JobEvent.Awarded(
            job(number),
            START,
            attempt,
            worker,
            ReservationId.NONE,
            JobSamples.TOKEN,
            JobSamples.SLOT_ORIGIN,
            List.of(),
            false,
            null),
        new JobEvent.OfferAnnounced(job(number), START, 1, 1),
        new JobEvent.AttemptStarted(job(number), START, attempt, true),
        new JobEvent.AttemptEnded(job(number), START, attempt, AttemptEnd.SUCCEEDED, "", null),
        new JobEvent.Concluded(job(number), START.plusSeconds(number), outcome));
  }

  /** The start, the end and the outcome of a job's first attempt, which are stored as one line. */
  static List<JobEvent> rewarded(int number, Content result, long reward) {
    return rewarded(number, result, reward, START.plusSeconds(number));
  }

  static List<JobEvent> rewarded(int number, Content result, long reward, Instant end) {
    Job awarded = Job.of(List.of(submitted(number), success(number, result).getFirst()));
    return new Success(START, end, result.digest(), JobSamples.usage(result), reward, "v2")
        .events(awarded);
  }

  public static JobEvent.Concluded refused(int number) {
    return new JobEvent.Concluded(
        job(number),
        START.plusSeconds(number),
        new Outcome(
            job(number),
            ECHO,
            JobStatus.REFUSED,
            SELF,
            null,
            0,
            Failure.permanent(FailureCode.NO_WORKERS, "nobody came"),
            null));
  }

  public static JobQuery query(
      @Nullable JobStatus status,
      @Nullable String type,
      @Nullable Integer worker,
      @Nullable Integer after,
      @Nullable Integer before,
      Map<String, String> labels) {
    return JobQuery.builder(100)
        .statuses(status == null ? Set.of() : Set.of(status))
        .type(type == null ? null : new WorkType(type))
        .labels(labels)
        .worker(worker == null ? null : peer(worker))
        .submittedAfter(after == null ? null : START.plusNanos(after))
        .submittedBefore(before == null ? null : START.plusNanos(before))
        .build();
  }
}
