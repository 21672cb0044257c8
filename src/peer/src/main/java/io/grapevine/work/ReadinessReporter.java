package io.grapevine.work;

import io.grapevine.job.message.Subtype;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import java.util.List;

/** A handler that tells other peers what this worker can do at the moment. */
public interface ReadinessReporter extends WorkHandler {
  /**
   * The readiness of this worker for a job, for its bid: whether it can do the job now, how long
   * that would take, and attributes that jobs can require, such as the loaded models. Called for
   * each offer and once a second, so it must return immediately.
   *
   * @param wanted the hard requirements of the waiting jobs; their payloads are not known yet
   */
  Readiness readiness(Requirements wanted);

  /** The subtypes that this handler offers at the moment; called once a second. */
  default List<Subtype> subtypes() {
    return List.of();
  }
}
