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
 * The callbacks that the store uses to create child jobs and to finish their parents. Thread-safe.
 */
public interface ChildPolicy {
  /**
   * Validates a child. Returns the problem as a sentence fragment whose subject is the child, or
   * empty if it is valid.
   */
  Optional<String> refusal(Job parent, Child child);

  /**
   * Creates the submission entry for an accepted child, with a new id and the options inherited
   * from its parent.
   */
  JobEvent.Submitted entry(JobSpec parent, Child child);

  WorkCatalog catalog();

  /** Maximum total size of all child lists in one tree, in bytes. */
  long maxTreeBytes();

  /** Called after children have been stored. */
  void stored(List<JobEvent.Submitted> children);

  /**
   * Called after a parent's outcome has been stored.
   *
   * @param signed the parent's outcome with its worker's signature; null if this peer cannot
   *     broadcast it
   */
  void ended(List<JobEvent> history, @Nullable Outcome signed);
}
