package io.grapevine.work;

import io.grapevine.job.Content;
import io.grapevine.job.selection.Requirements;
import java.util.Set;

/**
 * A handler that tells the requester what its payloads mean for routing, and what is secret in
 * them.
 */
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
   * The group of an item in a batch, such as the server that it needs; empty for none. Only four
   * items of a group run at once, so that a slow one does not hold up the others. The item
   * satisfies the schema.
   */
  default String group(Content item) {
    return "";
  }

  /**
   * The members of a payload or an item whose values are secret. Clients see {@code ***} instead of
   * the value, or instead of each value if the member is an object. The store keeps the real values
   * for as long as it keeps the payload.
   */
  default Set<String> secrets() {
    return Set.of();
  }
}
