package io.grapevine.coordination.directory;

import java.util.List;

/** The work types of this peer and of the workers that it knows. */
@FunctionalInterface
public interface KnownWorkTypes {
  /**
   * Returns the types in the order of their names. It waits for workers for two seconds at most.
   */
  List<WorkTypeDescription> all();
}
