package io.grapevine.coordination.peer;

import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WaitReason;
import java.util.Optional;

/** Finds out why a job waits, from the store, the scheduler and the announcements. Blocks. */
record WaitExplainer(
    JobStore store, SchedulerDriver scheduler, PeerDirectory directory, MonotonicClock clock) {
  Optional<WaitReason> of(JobId id) {
    if (store.files().outage().filter(it -> !it.isReadable()).isPresent()
        && store.payload(id).filter(Content::hasBlobs).isPresent()) {
      return Optional.of(new WaitReason(WaitReason.Cause.BUCKET));
    }
    if (store.isClaimed(id)) {
      return scheduler.waitReason(id);
    }
    // Every requester seeks workers for all due jobs in the store, so the local scheduler knows why
    // an unclaimed job is waiting.
    return store
        .queue()
        .waitOf(id)
        .filter(hold -> hold.reason() == StoredQueue.Reason.WORKER)
        .flatMap(
            hold ->
                store.diskSpace().allowsStarts()
                    ? scheduler.waitReason(hold.lane())
                    : Optional.of(new WaitReason(WaitReason.Cause.DISK_FULL)))
        .or(() -> store.find(id).flatMap(this::inferWaitReason));
  }

  /**
   * Infers the wait reason from the job's history and from peer announcements, for a job that the
   * local scheduler does not track.
   */
  private Optional<WaitReason> inferWaitReason(Job job) {
    if (job.status() != JobStatus.QUEUED && job.status() != JobStatus.SOLICITING) {
      return Optional.empty();
    }
    Optional<WaitReason> pause = scheduler.pauseOf(job.spec());
    if (pause.isPresent()) {
      return pause;
    }
    WaitReason.Cause cause;
    if (directory.capable(job.spec().type(), clock.instant()) == 0) {
      cause = WaitReason.Cause.NO_WORKER;

    } else {
      boolean hasFailed =
          !job.attempts().isEmpty() && job.attempts().getLast().end() == AttemptEnd.WORK_FAILED;
      cause = hasFailed ? WaitReason.Cause.RETRY : WaitReason.Cause.SLOT;
    }
    return Optional.of(new WaitReason(cause));
  }
}
