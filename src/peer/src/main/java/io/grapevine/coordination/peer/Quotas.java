package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Overuse;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.data.Blob;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.RateLimit;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies the {@link StoreLimits} to new jobs, so that no client can crowd out the others. The
 * limits apply to due and scheduled jobs alike. Thread-safe.
 */
final class Quotas {

  /**
   * Maximum number of clients whose rate limit is tracked. An evicted client starts again with a
   * full token bucket.
   */
  private static final int MAX_CLIENTS = 10_000;

  /**
   * Hard limit on idempotency keys per client. Retention starts deleting old keys at half this
   * number, so a client reaches the limit only if its keys cannot be deleted yet.
   */
  private static final long MAX_KEYS = 2 * StoredQueue.MAX_KEYS;

  private static final Duration FULL_RETRY_AFTER = Duration.ofSeconds(10);

  /** Approximate size of a job's database rows in bytes, excluding the payload. */
  private static final int ROW_BYTES = 2 << 10;

  private final StoreLimits limits;
  private final Supplier<DiskSpace> disk;
  private final StoredQueue queue;
  private final JobFiles files;
  private final Function<String, Optional<Overuse>> overuse;
  private final InstantSource clock;
  private final BoundedMap<String, RateLimit> rates = new BoundedMap<>(MAX_CLIENTS);

  Quotas(
      StoreLimits limits,
      StoredQueue queue,
      JobFiles files,
      Supplier<DiskSpace> disk,
      Function<String, Optional<Overuse>> overuse,
      InstantSource clock) {
    this.disk = disk;
    this.overuse = overuse;
    this.limits = limits;
    this.queue = queue;
    this.files = files;
    this.clock = clock;
  }

  /**
   * Checks one client's jobs against the quotas. Returns the refusal, or empty if the jobs may be
   * stored, in which case they count against the client's rate limit.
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
        // A retry is exempt, because releasing dead jobs to make space would give up their
        // payloads.
        refusalOfOveruse(request.client())
            .filter(_ -> request.options().retryOf() == null)
            .or(() -> checkCapacity(request.client(), added, fileBytes))
            .or(() -> useRate(request.client(), requests.size())));
  }

  /**
   * Checks an upload against the quotas. Returns the refusal, or empty if the upload is allowed, in
   * which case it is charged to the client.
   */
  Optional<Submission> refusal(String client, Blob upload) {
    long bytes = files.newBytes(client, Stream.of(upload));
    return charge(
        client,
        bytes,
        refusalOfSize(bytes)
            .or(() -> refusalOfOveruse(client))
            .or(() -> checkCapacity(client, Size.ZERO, bytes)));
  }

  /** Returns a refusal if the given size would exceed the limits even with an empty queue. */
  Optional<Submission> refusalOfSize(long bytes) {
    long limit = Math.min(limits.client().bytes(), limits.store().bytes());
    String name =
        limit == limits.client().bytes()
            ? "grapevine.jobs.max-client-waiting-size"
            : "grapevine.jobs.max-waiting-size, which is capped at 256MB for the in-memory store";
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

  /**
   * Checks disk space and the size quotas. A client's files always count against its own quota, but
   * against the disk and store limits only if the request adds more files.
   */
  private Optional<Submission> checkCapacity(String client, Size added, long fileBytes) {
    Size used = queue.size(client).plus(added);
    long usedByFiles = files.neededBytes(client) + fileBytes;
    long available = disk.get().forNewJobs();
    if (available <= 0) {
      return Optional.of(new Submission.StorageUnavailable(StoreFault.FULL, FULL_RETRY_AFTER));
    }
    if (used.bytes() + used.jobs() * ROW_BYTES + (fileBytes > 0 ? usedByFiles : 0)
        > available + files.disposableBytes()) {
      return Optional.of(
          new Submission.OverQuota(
              "This client's unfinished jobs would use more disk space on this peer than would"
                  + " remain free. Wait for jobs to finish, cancel some, or send less data.",
              FULL_RETRY_AFTER));
    }
    if (exceeds(used.plus(new Size(0, usedByFiles)), limits.client())) {
      return Optional.of(
          new Submission.OverQuota(
              ("This request would exceed the client's quota of %s unfinished jobs or %s bytes of"
                      + " payloads. Wait for jobs to finish, cancel some, or send less data.")
                  .formatted(limits.client().jobs(), limits.client().bytes()),
              FULL_RETRY_AFTER));
    }
    Size allFiles = new Size(0, fileBytes > 0 ? files.neededBytes() + fileBytes : 0);
    return exceeds(queue.size().plus(added).plus(allFiles), limits.store())
        ? Optional.of(new Submission.QueueFull(FULL_RETRY_AFTER))
        : Optional.empty();
  }

  private Optional<Submission> refusalOfOveruse(String client) {
    return overuse.apply(client).map(Quotas::explain);
  }

  private static Submission explain(Overuse results) {
    return new Submission.OverQuota(
        ("Finished jobs fill this store's limit of %s bytes, and %s bytes of them are this"
             + " client's. They are kept for %s so that their results can be fetched. Release the"
             + " jobs whose results you have, with grapevine release or POST /api/v1/jobs/release."
             + " An operator can shorten grapevine.storage.kept-at-least, or raise"
             + " max-results-size.")
            .formatted(results.limit(), results.bytes(), results.keptAtLeast()),
        FULL_RETRY_AFTER);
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
                "This client is submitting too fast. The limit per client is %s jobs per second, with bursts of up to %s."
                    .formatted(perSecond, 2 * perSecond),
                rate.untilNext(now)));
  }
}
