package io.grapevine.coordination.tree;

import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Port: what the store needs from its peer to make children and to end parents. Safe for use by
 * many threads.
 */
public interface ChildPolicy {
  /** Why a parent may not have this child, as the rest of a sentence; empty if it may. */
  Optional<String> refusal(Job parent, Child child);

  /**
   * The submission of a child that was not refused, with a new id and with all that it inherits.
   */
  JobEvent.Submitted entry(JobSpec parent, Child child);

  WorkCatalog catalog();

  /** The most bytes that the lists of one tree may have together. */
  long maxTreeBytes();

  /** Reports children that are in the store now. */
  void stored(List<JobEvent.Submitted> children);

  /**
   * Reports a parent whose outcome is stored.
   *
   * @param signed the parent's outcome with its worker's signature; null if this peer cannot
   *     broadcast it
   */
  void ended(List<JobEvent> history, @Nullable Outcome signed);
}
