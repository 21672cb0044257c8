package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.files.DiskRoom;
import io.grapevine.job.data.Blob;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.RateLimit;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies the {@link StoreLimits} to new jobs, so that no client can crowd out the others. It is
 * the same for jobs that are due and for those that are not. Safe for use by many threads.
 */
final class Quotas {

  /**
   * The rates of so many clients are remembered. One that is forgotten begins with a full bucket.
   */
  private static final int MAX_CLIENTS = 10_000;

  /**
   * Old keys are deleted well before this, so a client gets here only with keys that have to stay.
   */
  private static final long MAX_KEYS = 2 * StoredQueue.MAX_KEYS;

  private static final Duration FULL_RETRY_AFTER = Duration.ofSeconds(10);

  /** The bytes that the rows of a job take besides its payload, approximately. */
  private static final int ROW_BYTES = 2 << 10;

  private final StoreLimits limits;
  private final Supplier<DiskRoom> disk;
  private final StoredQueue queue;
  private final JobFiles files;
  private final InstantSource clock;
  private final BoundedMap<String, RateLimit> rates = new BoundedMap<>(MAX_CLIENTS);

  Quotas(
      StoreLimits limits,
      StoredQueue queue,
      JobFiles files,
      Supplier<DiskRoom> disk,
      InstantSource clock) {
    this.disk = disk;
    this.limits = limits;
    this.queue = queue;
    this.files = files;
    this.clock = clock;
  }

  /**
   * Why jobs of one client are refused; empty if they may be stored. They then count against the
   * client's rate.
   */
  Optional<Submission> refusal(List<JobRequest> requests) {
    JobRequest request = requests.getLast();
    Size added =
        new Size(
            requests.size(), requests.stream().mapToLong(it -> it.payload().inlineSize()).sum());
    long fileBytes =
        requests.stream().noneMatch(it -> it.payload().hasBlobs())
            ? 0
            : files.newBytes(
                request.client(), requests.stream().flatMap(it -> it.payload().blobs()));
    Optional<Submission> oversize = refusalOfSize(added.bytes() + fileBytes);
    if (oversize.isPresent()) {
      return oversize;
    }
    if (request.idempotencyKey() != null
        && queue.keys(request.client()) + requests.size() > MAX_KEYS) {
      return Optional.of(
          new Submission.OverQuota(
              "This client has reached its quota of %s idempotency keys. Retry later."
                  .formatted(MAX_KEYS),
              FULL_RETRY_AFTER));
    }
    return charge(
        request.client(),
        fileBytes,
        lackOfRoom(request.client(), added, fileBytes)
            .or(() -> useRate(request.client(), requests.size())));
  }

  /** Why a client may not upload a file; empty if it may. The file then counts in its quota. */
  Optional<Submission> refusal(String client, Blob upload) {
    long bytes = files.newBytes(client, Stream.of(upload));
    return charge(
        client, bytes, refusalOfSize(bytes).or(() -> lackOfRoom(client, Size.ZERO, bytes)));
  }

  /** Why even an empty queue would refuse so many bytes; empty if it would not. */
  Optional<Submission> refusalOfSize(long bytes) {
    long limit = Math.min(limits.client().bytes(), limits.store().bytes());
    String name =
        limit == limits.client().bytes()
            ? "grapevine.jobs.max-client-waiting-size"
            : "grapevine.jobs.max-waiting-size, which is at most 256MB with the store memory";
    return bytes <= limit
        ? Optional.empty()
        : Optional.of(
            new Submission.TooLarge(
                "This request has %s bytes, and this peer accepts at most %s. Send less, or raise %s."
                    .formatted(bytes, limit, name)));
  }

  private Optional<Submission> charge(String client, long fileBytes, Optional<Submission> refusal) {
    if (refusal.isEmpty() && fileBytes > 0) {
      files.charge(client, fileBytes);
    }
    return refusal;
  }

  /** A client's files always count in its own quota, but otherwise they stop only further files. */
  private Optional<Submission> lackOfRoom(String client, Size added, long fileBytes) {
    Size used = queue.size(client).plus(added);
    long usedByFiles = files.neededBytes(client) + fileBytes;
    long room = disk.get().forNewJobs();
    if (room <= 0) {
      return Optional.of(new Submission.StorageUnavailable(StoreFault.FULL, FULL_RETRY_AFTER));
    }
    if (used.bytes() + used.jobs() * ROW_BYTES + (fileBytes > 0 ? usedByFiles : 0)
        > room + files.disposableBytes()) {
      return Optional.of(
          new Submission.OverQuota(
              "The unfinished jobs of this client would fill more of this peer's disk than they"
                  + " leave free. Wait for jobs to end, cancel some, or send less.",
              FULL_RETRY_AFTER));
    }
    if (exceeds(used.plus(new Size(0, usedByFiles)), limits.client())) {
      return Optional.of(
          new Submission.OverQuota(
              ("This request would exceed its client's quota of %s unfinished jobs or %s bytes of"
                   + " payloads. The files of results and of dead jobs count for an hour too. Wait"
                   + " for jobs to end, cancel, release or delete some, or send less.")
                  .formatted(limits.client().jobs(), limits.client().bytes()),
              FULL_RETRY_AFTER));
    }
    Size allFiles = new Size(0, fileBytes > 0 ? files.neededBytes() + fileBytes : 0);
    return exceeds(queue.size().plus(added).plus(allFiles), limits.store())
        ? Optional.of(new Submission.QueueFull(FULL_RETRY_AFTER))
        : Optional.empty();
  }

  private static boolean exceeds(Size used, Size limit) {
    return used.jobs() > limit.jobs() || used.bytes() > limit.bytes();
  }

  private synchronized Optional<Submission> useRate(String client, int jobs) {
    int perSecond = limits.clientRate();
    RateLimit rate =
        rates.computeIfAbsent(
            client, _ -> new RateLimit(Duration.ofSeconds(1).dividedBy(perSecond), 2 * perSecond));
    rates.putLast(client, rate);
    Instant now = clock.instant();
    return rate.tryUse(jobs, now)
        ? Optional.empty()
        : Optional.of(
            new Submission.OverQuota(
                "This client submits too fast. The limit for one client is %s jobs per second, and %s at once."
                    .formatted(perSecond, 2 * perSecond),
                rate.untilNext(now)));
  }
}
