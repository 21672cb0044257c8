package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Reports each queue's activity in the last hour. The counts come from the jobs that are still in
 * the store, and the run times from the ledger.
 */
@RestController
final class QueueActivityController {
  private static final Duration PERIOD = Duration.ofMinutes(5);
  private static final int PERIODS = 12;
  private static final int MAX_QUEUES = 100;
  private static final int RUN_TIME_SAMPLE = 200;

  /**
   * A response is cached for this multiple of the time that it took to compute, so that polling
   * clients cannot overload a large store.
   */
  private static final int REUSE_FACTOR = 20;

  private final Queues queues;
  private final OutcomeLedger ledger;
  private final CoordinationService service;
  private Hour latest = new Hour(List.of());
  private long staleAt = System.nanoTime();

  record Hour(List<QueueActivity> items) {}

  /**
   * One queue's activity. The counts are per five-minute period, oldest first. The run times are
   * sampled from the latest successful jobs.
   */
  record QueueActivity(
      String type,
      List<Long> succeeded,
      List<Long> failed,
      @Nullable Duration medianRunTime,
      @Nullable Duration p95RunTime) {}

  QueueActivityController(Queues queues, OutcomeLedger ledger, CoordinationService service) {
    this.queues = queues;
    this.ledger = ledger;
    this.service = service;
  }

  @GetMapping(path = "/api/v1/activity/queues", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  synchronized Hour lastHour() {
    long began = System.nanoTime();
    if (began - staleAt >= 0) {
      Instant start = service.now().minus(PERIOD.multipliedBy(PERIODS));
      latest =
          new Hour(
              queues.endsSince(start, PERIOD).stream()
                  .collect(Collectors.groupingBy(Queues.Ends::type))
                  .values()
                  .stream()
                  .sorted(
                      Comparator.comparingLong(
                          ends -> -ends.stream().mapToLong(Queues.Ends::jobs).sum()))
                  .limit(MAX_QUEUES)
                  .map(ends -> activity(ends, start))
                  .toList());
      staleAt = began + REUSE_FACTOR * (System.nanoTime() - began);
    }
    return latest;
  }

  private QueueActivity activity(List<Queues.Ends> ends, Instant start) {
    WorkType type = ends.getFirst().type();
    List<Duration> times =
        ledger
            .page(
                new OutcomeQuery(
                    Long.MAX_VALUE, RUN_TIME_SAMPLE, JobStatus.SUCCEEDED, null, null, type, start))
            .outcomes()
            .stream()
            .map(entry -> entry.outcome().receipt())
            .filter(Objects::nonNull)
            .map(receipt -> receipt.usage().runTime())
            .sorted()
            .toList();
    return new QueueActivity(
        type.name(),
        counts(ends, true),
        counts(ends, false),
        percentile(times, 50),
        percentile(times, 95));
  }

  private static List<Long> counts(List<Queues.Ends> ends, boolean ofSuccesses) {
    long[] counts = new long[PERIODS];
    ends.stream()
        .filter(it -> it.areSuccesses() == ofSuccesses)
        .forEach(it -> counts[Math.clamp(it.period(), 0, PERIODS - 1)] += it.jobs());
    return Arrays.stream(counts).boxed().toList();
  }

  private static @Nullable Duration percentile(List<Duration> sorted, int percent) {
    return sorted.isEmpty() ? null : sorted.get(sorted.size() * percent / 100);
  }
}
