package io.grapevine.observability;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.job.Failure;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs what an operator needs to know: fail-overs and their causes, unsuccessful jobs, and peers
 * that join. Submissions and successes are too frequent, so they are logged at DEBUG, and {@link
 * #summarise} reports the number of successes. Log events also carry key-value pairs for structured
 * logging.
 */
public final class JobEventLogger implements CoordinationListener {
  /**
   * Operators configure this logger by name, so the name is fixed and not derived from the class.
   */
  private static final Logger LOG = LoggerFactory.getLogger("io.grapevine.observability.JobLog");

  /**
   * Matches control characters (including C1), invisible format characters such as bidirectional
   * marks, and line separators.
   */
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private final Map<JobId, LoggedJob> jobs = new BoundedMap<>(JobMeters.MAX_JOBS);
  private final PeerNames names;
  private final boolean isEmbedded;
  private final Level routine;

  /** The number of jobs that have succeeded since the last summary, by work type. */
  private final Map<WorkType, Long> successes = new ConcurrentSkipListMap<>();

  /**
   * @param isEmbedded whether the peer is embedded in an application, in which case dead jobs are
   *     logged at ERROR and routine events at DEBUG
   */
  public JobEventLogger(PeerNames names, boolean isEmbedded) {
    this.isEmbedded = isEmbedded;
    this.routine = isEmbedded ? Level.DEBUG : Level.INFO;
    this.names = names;
  }

  @Override
  public void jobEvent(JobEvent event) {
    Optional<LoggedJob> job = Optional.ofNullable(jobs.get(event.job()));
    switch (event) {
      case JobEvent.Submitted submitted -> submitted(submitted);
      case JobEvent.Awarded awarded -> job.ifPresent(known -> known.awarded(awarded));
      case JobEvent.AttemptStarted _ -> job.ifPresent(known -> known.hasStart = true);
      case JobEvent.AttemptEnded ended -> job.ifPresent(known -> known.lastEnd = ended);
      case JobEvent.Concluded concluded -> concluded(concluded);
      case JobEvent.Deferred _, JobEvent.FannedOut _ -> jobs.remove(event.job());
      case JobEvent.Resumed _,
          JobEvent.Claimed _,
          JobEvent.OfferAnnounced _,
          JobEvent.BidRefused _,
          JobEvent.ContactChanged _,
          JobEvent.ProgressReported _ -> {}
    }
  }

  @Override
  public void jobClaimed(List<JobEvent> history) {
    jobResumed(history);
  }

  @Override
  public void jobReturned(JobId job) {
    jobs.remove(job);
  }

  @Override
  public void jobResumed(List<JobEvent> history) {
    JobEvent first = history.getFirst();
    jobs.put(
        first.job(),
        new LoggedJob(JobEvent.firstDueAt(history).orElse(first.at()), JobKind.of(first)));
  }

  @Override
  public void jobEnqueued(JobEvent.Submitted event) {
    JobKind kind = JobKind.of(event);
    LOG.atLevel(kind == JobKind.BATCH ? routine : Level.DEBUG)
        .addKeyValue("job", event.job())
        .addKeyValue("type", event.spec().type())
        .log("{} {} of type {} was submitted", kind.word(), event.job(), event.spec().type());
  }

  private void submitted(JobEvent.Submitted event) {
    jobs.put(event.job(), new LoggedJob(event.at(), JobKind.of(event)));
    jobEnqueued(event);
  }

  private void concluded(JobEvent.Concluded event) {
    Optional<LoggedJob> job = Optional.ofNullable(jobs.remove(event.job()));
    Outcome outcome = event.outcome();
    JobKind kind = job.map(known -> known.kind).orElse(JobKind.UNKNOWN);
    boolean isSuccess = outcome.status() == JobStatus.SUCCEEDED && kind != JobKind.BATCH;
    if (isSuccess && kind != JobKind.CHILD) {
      successes.merge(outcome.type(), 1L, Long::sum);
    }
    Level level = level(job, outcome, kind);
    if (!LOG.isEnabledForLevel(level)) {
      return;
    }
    String time =
        job.map(known -> Duration.between(known.submittedAt, event.at()).toMillis() + " ms")
            .orElse("unknown time");
    LoggingEventBuilder line =
        LOG.atLevel(level)
            .addKeyValue("job", event.job())
            .addKeyValue("type", outcome.type())
            .addKeyValue("status", outcome.status())
            .addKeyValue("attempts", outcome.attempts())
            .addKeyValue("duration", time);
    // Omit a batch's worker: it is just the requester, which only joins the results.
    PeerId worker = kind == JobKind.BATCH ? null : outcome.worker();
    if (worker != null) {
      line =
          line.addKeyValue("worker", worker)
              .addKeyValue("workerName", names.find(worker).orElse(""));
    }
    line.log(
        "{} {} of type {} {}{} in {}{}{}{}",
        kind.word(),
        event.job(),
        outcome.type(),
        verb(outcome.status()),
        worker == null ? "" : " on " + names.label(worker),
        time,
        attempts(outcome.attempts()),
        reason(outcome.failure()),
        job.map(LoggedJob::stackTrace).orElse(""));
  }

  private Level level(Optional<LoggedJob> job, Outcome outcome, JobKind kind) {
    if (outcome.status() == JobStatus.SUCCEEDED) {
      return kind == JobKind.BATCH ? routine : Level.DEBUG;
    }
    if (isEmbedded && kind != JobKind.CHILD && outcome.status() != JobStatus.CANCELLED) {
      return Level.ERROR;
    }
    if (isLoss(job, outcome)) {
      return Level.WARN;
    }
    return kind == JobKind.CHILD ? Level.DEBUG : Level.INFO;
  }

  private static String attempts(int count) {
    return count <= 1 ? "" : " after " + count + " attempts";
  }

  private static String verb(JobStatus status) {
    return switch (status) {
      case REFUSED, CANCELLED -> "was " + status.name().toLowerCase(Locale.ROOT);
      case SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, FAILED, EXPIRED ->
          status.name().toLowerCase(Locale.ROOT);
    };
  }

  /** Logs how many jobs have succeeded since the last call, if any. Thread-safe. */
  public void summarise() {
    List<String> counts = new ArrayList<>();
    for (WorkType type : List.copyOf(successes.keySet())) {
      counts.add(successes.remove(type) + " of type " + type);
    }
    if (!counts.isEmpty()) {
      LOG.atLevel(routine)
          .log("Jobs that succeeded in the last minute: {}", String.join(", ", counts));
    }
  }

  /**
   * Whether a job failed after losing its worker. This needs its own warning, because a loss is
   * normally logged by the fail-over, and here none followed.
   */
  private static boolean isLoss(Optional<LoggedJob> job, Outcome outcome) {
    return outcome.status() == JobStatus.FAILED && job.filter(LoggedJob::hasLostWorker).isPresent();
  }

  private static String reason(@Nullable Failure failure) {
    return failure == null ? "" : ": " + failure.code() + ", " + printable(failure.detail());
  }

  /**
   * Escapes a worker-supplied string to prevent log injection, such as forged lines or
   * bidirectional overrides.
   */
  private static String printable(String text) {
    return UNPRINTABLE
        .matcher(text)
        .replaceAll(found -> "\\\\u%04x".formatted(found.group().codePointAt(0)));
  }

  @Override
  public void peerJoined(Announcement announcement) {
    String types =
        announcement.workTypes().stream().map(WorkType::name).collect(Collectors.joining(", "));
    LOG.atInfo()
        .addKeyValue("peer", announcement.peer())
        .addKeyValue("peerName", announcement.name())
        .log(
            "{} is in the network{}",
            names.label(announcement.peer()),
            types.isEmpty() ? "" : " and runs " + types);
  }

  @Override
  public void invariantBroken(String description) {
    LOG.error("internal error in this peer: {}", description);
  }

  /** The state of a job that is needed for later log messages. */
  private final class LoggedJob {
    private final Instant submittedAt;
    private final JobKind kind;
    private JobEvent.@Nullable AttemptEnded lastEnd;
    private @Nullable PeerId worker;

    /** Whether the latest attempt has started. */
    private boolean hasStart;

    LoggedJob(Instant submittedAt, JobKind kind) {
      this.submittedAt = submittedAt;
      this.kind = kind;
    }

    /** Returns the last attempt's stack trace, indented so that a worker cannot forge log lines. */
    String stackTrace() {
      String trace =
          lastEnd == null || lastEnd.verdict() == null ? null : lastEnd.verdict().stackTrace();
      return trace == null
          ? ""
          : trace
              .lines()
              .map(line -> "\n\t" + printable(line.strip()))
              .collect(Collectors.joining());
    }

    void awarded(JobEvent.Awarded award) {
      if (lastEnd != null) {
        // It is normal for a worker to decline or return a job that it has not started.
        LOG.atLevel(lastEnd.end().rulesOutStart(hasStart) ? Level.DEBUG : Level.WARN)
            .addKeyValue("job", award.job())
            .addKeyValue("end", lastEnd.end())
            .log(
                "job {} fails over from {} ({}{}) to {}, award {}",
                award.job(),
                worker == null ? "its earlier worker" : names.label(worker),
                lastEnd.end(),
                lastEnd.detail().isEmpty() ? "" : ": " + printable(lastEnd.detail()),
                names.label(award.worker()),
                award.attempt().number());
      }
      worker = award.worker();
      hasStart = false;
    }

    boolean hasLostWorker() {
      return lastEnd != null
          && switch (lastEnd.end()) {
            case CONNECTION_LOST, HEARTBEATS_MISSED -> true;
            // If a worker declines an attempt that had already started, the worker has restarted
            // and lost it.
            case DECLINED -> hasStart;
            default -> false;
          };
    }
  }
}
