package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.job.WellFormedText;
import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * All attempts of one job, and the limit on their number. A client limits how often its job is
 * started. A worker that cannot be reached or declines costs only a dial, and there may be {@value
 * #DIALS_PER_START} of these for each start: a busy worker may have given a slot to another
 * requester meanwhile.
 */
final class AttemptBudget {
  static final int DIALS_PER_START = 16;

  /** So many attempts that met a limit or had no answer do not even count as dials. */
  static final int LIMITED_MAX = 200;

  /** Most workers in the text of an outcome; the latest ones. */
  private static final int WORKERS_TOLD_MAX = 5;

  /** Most characters of all details in that text together. */
  private static final int DETAILS_LENGTH_MAX = 1_500;

  private final JobId job;
  private final int startsMax;
  private final List<Attempt> attempts = new ArrayList<>();
  private final Set<AttemptId> started = new LinkedHashSet<>();

  /** How the latest attempt at each worker ended, the latest last. */
  private final SequencedMap<PeerId, End> ends = new LinkedHashMap<>();

  private int limited;
  private boolean hasUnanswered;

  private record End(AttemptEnd end, String detail) {
    String at(String workers, int lengthMax) {
      String why = detail.isBlank() ? "" : ": " + WellFormedText.shortened(detail, lengthMax);
      return "%s at worker …%s%s".formatted(end, workers, why);
    }
  }

  AttemptBudget(JobId job, int startsMax) {
    this.job = job;
    this.startsMax = startsMax;
  }

  /** The id of the next attempt. */
  AttemptId nextId() {
    if (isUsedUp()) {
      throw new IllegalStateException("no attempt is left for job " + job);
    }
    return new AttemptId(job, attempts.size() + 1);
  }

  /** Adds an attempt; the oldest first. */
  void add(Attempt attempt) {
    attempts.add(attempt);
  }

  /** Counts the attempt as a start; false if it counted before. */
  boolean started(AttemptId id) {
    return started.add(id);
  }

  boolean isStarted(AttemptId id) {
    return started.contains(id);
  }

  /** Remembers how an attempt ended. An attempt that did not begin is no start. */
  void ended(Attempt attempt, AttemptEnd end, String detail) {
    if (end == AttemptEnd.NOT_BEGUN) {
      started.remove(attempt.id());
    } else if (end == AttemptEnd.DIAL_FAILED) {
      hasUnanswered = true;
      limited();
    }
    ends.putLast(attempt.worker(), new End(end, detail));
  }

  /** An attempt has met a limit. */
  void limited() {
    limited = Math.min(limited + 1, LIMITED_MAX);
  }

  /** Whether an award had no answer. */
  boolean hasUnanswered() {
    return hasUnanswered;
  }

  boolean isUsedUp() {
    return started.size() >= startsMax
        || attempts.size() - limited >= (long) startsMax * DIALS_PER_START;
  }

  /** Any attempt of this job, live or not. */
  Optional<Attempt> find(AttemptId id) {
    return attempts.stream().filter(attempt -> attempt.id().equals(id)).findFirst();
  }

  int count() {
    return attempts.size();
  }

  /** The latest attempt; empty if there was none. */
  Optional<Attempt> last() {
    return attempts.isEmpty() ? Optional.empty() : Optional.of(attempts.getLast());
  }

  boolean hasTried(PeerId worker) {
    return attempts.stream().anyMatch(attempt -> attempt.worker().equals(worker));
  }

  int starts() {
    return started.size();
  }

  /** How the latest attempt ended; empty if none has. */
  String lastEnd() {
    return ends.isEmpty()
        ? ""
        : ends.lastEntry()
            .getValue()
            .at(ends.lastEntry().getKey().toShortString(), DETAILS_LENGTH_MAX);
  }

  /** How the job ended at the latest workers; workers with the same end are named together. */
  String latestEnds() {
    Map<End, String> workers = new LinkedHashMap<>();
    ends.sequencedEntrySet().stream()
        .skip(Math.max(0, ends.size() - WORKERS_TOLD_MAX))
        .forEach(
            end ->
                workers.merge(
                    end.getValue(),
                    end.getKey().toShortString(),
                    (some, next) -> some + ", …" + next));
    return workers.entrySet().stream()
        .map(end -> end.getKey().at(end.getValue(), DETAILS_LENGTH_MAX / workers.size()))
        .collect(Collectors.joining("; "));
  }
}
