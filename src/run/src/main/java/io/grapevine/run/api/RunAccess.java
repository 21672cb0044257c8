package io.grapevine.run.api;

import io.grapevine.rest.access.AccessRule;
import io.grapevine.rest.access.Right;
import java.util.Optional;

/** The rights that the calls of this feature need, where they differ from the service's rules. */
final class RunAccess implements AccessRule {
  @Override
  public Optional<Right> neededFor(String method, String path) {
    if (path.equals("/api/v1/lending") || path.equals(WorkspaceController.PATH)) {
      return Optional.of(Right.ADMIN); // The terms name paths of the owner.
    }
    if (path.startsWith(RunsController.RUNS)) {
      return Optional.of(Right.ADMIN); // These calls read and write files of the owner.
    }
    boolean isInput = method.equals("POST") && path.matches("/api/v1/jobs/[^/]+/stdin");
    boolean isChannel = path.matches("/api/v1/jobs/[^/]+/channel");
    return isInput || isChannel ? Optional.of(Right.RUN) : Optional.empty();
  }

  @Override
  public boolean isPublic(String path) {
    return path.equals(PythonPackage.SOURCES) || path.equals(PythonPackage.WHEEL);
  }
}
