package io.grapevine.coordination.directory;

import java.util.List;

/** The work types offered by this peer and by the workers known to it. */
@FunctionalInterface
public interface KnownWorkTypes {
  /** Returns the work types, sorted by name. Waits at most two seconds for workers to respond. */
  List<WorkTypeDescription> all();
}
