package io.grapevine.work;

import io.grapevine.job.Content;
import io.grapevine.job.selection.Requirements;
import java.util.Set;

/** A handler that tells the requester what its payloads contain: requirements, files or secrets. */
public interface PayloadInspector extends WorkHandler {
  /**
   * The requirements that follow from a payload, such as the model that it names. A job has the
   * hard ones, except for attributes that its client requires itself. They must be the same for all
   * items of a batch. Called for each payload that is submitted.
   */
  default Requirements requirements(Content payload) {
    return Requirements.NONE;
  }

  /**
   * The members of a payload, an item or a result that name trees of files: each has the id of a
   * tree, or a list of ids. The requester refuses a payload whose trees it lacks, and shares them
   * until the job is over; the handler fetches them. The handler writes the trees of a result to
   * its peer's store, and the job succeeds when the requester has fetched them.
   */
  default Set<String> files() {
    return Set.of();
  }

  /**
   * The members of a payload or an item whose values are secret. Clients see {@code ***} instead of
   * the value, or instead of each value if the member is an object. When the job is over, the
   * stored payload is redacted in the same way.
   */
  default Set<String> secrets() {
    return Set.of();
  }
}
