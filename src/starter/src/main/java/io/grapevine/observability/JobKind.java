package io.grapevine.observability;

import io.grapevine.job.JobEvent;
import java.util.Locale;

/** The kind of a job in meters and logs. Batches and their children also count as jobs. */
enum JobKind {
  SINGLE,
  BATCH,
  CHILD,

  /** The job's submission event is not available. */
  UNKNOWN;

  /** Determines the kind from the first entry of a job's history. */
  static JobKind of(JobEvent first) {
    if (!(first instanceof JobEvent.Submitted submitted)) {
      return UNKNOWN;
    }
    if (submitted.spec().isBatch()) {
      return BATCH;
    }
    return submitted.spec().parent() == null ? SINGLE : CHILD;
  }

  /** The word for this kind in log lines. */
  String word() {
    return this == BATCH || this == CHILD ? name().toLowerCase(Locale.ROOT) : "job";
  }
}
