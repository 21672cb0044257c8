package io.grapevine.simulation;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.limits.Comparables;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One job and what was seen of it. */
final class ObservedJob {

  SimulatedPeer requester;
  SchedulerConfig config;
  final Instant deadline;
  Job job;
  int runs;

  /** Whether an attempt was given up uncharged. A late result may change its end afterwards. */
  boolean mayHaveRunUnheard;

  /** Whether the store has it, whatever the client was told. */
  boolean stored;

  /** The life of its only requester in which it was cancelled; -1 if it was not. */
  int cancelledIn = -1;

  /** Decided in this life of the requester, and perhaps not written yet. */
  boolean concluded;

  boolean isCancelledInStore;
  boolean lost;
  boolean resultLost;

  @Nullable Instant resumedAt;

  Instant latestPayloadAt = Instant.MIN;

  /**
   * If the store holds up a resumption for seconds, the search for the worker begins anew, as after
   * a sleep.
   */
  Instant searchEnd = Instant.MIN;

  /** Attempts whose award is on the disk. */
  final Map<AttemptId, JobEvent.Awarded> awardsWritten = new LinkedHashMap<>();

  final Set<AttemptId> startsWritten = new LinkedHashSet<>();

  final Set<AttemptId> endsWritten = new LinkedHashSet<>();

  final Set<AttemptId> payloadsSent = new LinkedHashSet<>();

  final Set<AttemptId> open = new LinkedHashSet<>();

  /** Attempts that were written before this life of the requester, or presented in it. */
  final Set<AttemptId> dialled = new LinkedHashSet<>();

  @Nullable Outcome outcome;
  @Nullable Instant endedAt;

  /** Until when each worker that was dialled has to confirm. */
  final Map<AttemptId, Instant> dialledUntil = new LinkedHashMap<>();

  /** Attempts whose worker has confirmed in time, and of which nothing bad was heard. */
  final Set<AttemptId> confirmed = new LinkedHashSet<>();

  ObservedJob(SimulatedPeer requester, JobSpec spec) {
    this.requester = requester;
    this.config = requester.requester().config();
    this.deadline = requester.clock().plus(spec.timeout());
    this.job =
        Job.submitted(new JobEvent.Submitted(spec.id(), requester.clock(), spec, requester.id()));
  }

  /**
   * Whether the job was stored, also against what its client was told, and the disk is still there.
   */
  boolean isPromised() {
    return stored && !lost;
  }

  /** A requester that was restarted has the time of its search, to ask for a result. */
  Instant latestEnd() {
    Instant back = resumedAt;
    Instant asked = back == null ? Instant.MIN : back.plus(longestSearch());
    return Collections.max(List.of(deadline, asked, searchEnd));
  }

  /** A stall of the requester does not count towards its search for the worker. */
  void requesterStalled(Duration time) {
    if (resumedAt != null && !open.isEmpty()) {
      resumedAt = resumedAt.plus(time);
      searchEnd = searchEnd.plus(time);
    }
  }

  Duration longestSearch() {
    return Comparables.max(config.reconnect().search(), config.reconnect().shortSearch());
  }

  /** Notes that an attempt is presented, and says whether it is for the first time. */
  boolean isFirst(SchedulerEffect.Dial dial) {
    return dialled.add(dial.attempt());
  }
}
