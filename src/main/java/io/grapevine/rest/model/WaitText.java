package io.grapevine.rest.model;

import static java.util.stream.Collectors.joining;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason;

/** Says in a sentence what a job waits for. */
public final class WaitText {
  /** Most machines that are named. */
  private static final int NAMED_MAX = 5;

  private WaitText() {}

  /** The sentence for a job without a worker. */
  public static String of(JobSpec job, WaitReason reason, PeerNames names) {
    return switch (reason.cause()) {
      case NO_WORKER ->
          reason.refusals().isEmpty()
              ? "No machine that does %s is known here.".formatted(job.type())
              : "No machine can do it now: %s."
                  .formatted(
                      reason.refusals().stream()
                          .limit(NAMED_MAX)
                          .map(one -> names.label(one.worker()) + ": " + one.detail())
                          .collect(joining("; ")));
      case BUSY ->
          "All machines that can do it are busy: %s. %d such %s."
              .formatted(
                  reason.workers().stream()
                      .limit(NAMED_MAX)
                      .map(names::label)
                      .collect(joining(", ")),
                  reason.waiting(),
                  reason.waiting() == 1 ? "job waits" : "jobs wait");
      case RETRY -> "The work failed. It is tried again after a pause.";
      case REQUESTER_FULL ->
          "This peer has as many running jobs as grapevine.jobs.active-max and active-size-max"
              + " allow.";
    };
  }
}
