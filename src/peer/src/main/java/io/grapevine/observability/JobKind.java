package io.grapevine.observability;

import io.grapevine.job.JobEvent;

/** A batch is cut into shares, and the batch and its shares are jobs too. */
enum JobKind {
  SINGLE,
  BATCH,
  SHARE,

  /** The first event of the job is not known. */
  UNKNOWN;

  /** By the first entry of the history. */
  static JobKind of(JobEvent first) {
    if (!(first instanceof JobEvent.Submitted submitted)) {
      return UNKNOWN;
    }
    if (submitted.spec().isBatch()) {
      return BATCH;
    }
    return submitted.spec().batch() == null ? SINGLE : SHARE;
  }

  /** In a line of the log. */
  String word() {
    return this == BATCH || this == SHARE ? GrapevineMeter.tag(this) : "job";
  }
}
