package io.grapevine.work;

import io.grapevine.job.Content;
import io.grapevine.job.selection.Requirements;
import java.util.Set;

/** A handler that tells the requester what its payloads contain: requirements or secrets. */
public interface PayloadInspector extends WorkHandler {
  /**
   * The requirements that follow from a payload, such as the model that it names. A job has the
   * hard ones, except for attributes that its client requires itself. Called for each payload that
   * is submitted.
   */
  default Requirements requirements(Content payload) {
    return Requirements.NONE;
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
