package io.grapevine.rest.network;

import io.grapevine.coordination.WorkTypeDescription;

/**
 * Adapts the description of a work type each time a client asks for it; declare it as a bean. An
 * example can then name something that a machine of the network has right now.
 */
@FunctionalInterface
public interface WorkTypeCustomizer {
  /** The description to show; the given one for work types that are not this customizer's. */
  WorkTypeDescription customize(WorkTypeDescription type);
}
