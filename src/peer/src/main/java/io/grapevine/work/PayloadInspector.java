package io.grapevine.work;

import io.grapevine.job.Content;
import io.grapevine.job.selection.Requirements;
import java.util.Set;

/**
 * A handler that can extract routing information from its payloads and identify their secret
 * fields.
 */
public interface PayloadInspector extends WorkHandler {
  /**
   * Returns the requirements implied by a payload, such as the model that it specifies. The hard
   * requirements are added to the job, except for attributes that the client has constrained
   * itself. Called for each submitted payload.
   */
  default Requirements requirements(Content payload) {
    return Requirements.NONE;
  }

  /**
   * Returns the group of a batch item, such as the server that it needs, or an empty string for
   * none. At most four items of a group run concurrently, so that a slow group does not block the
   * others. The item has already been validated against the schema.
   */
  default String group(Content item) {
    return "";
  }

  /**
   * Returns the names of the JSON fields in a payload or item whose values are secret. Clients see
   * {@code ***} instead of the value, or instead of each value if the field is an object. The store
   * retains the real values for as long as it retains the payload.
   */
  default Set<String> secrets() {
    return Set.of();
  }
}
