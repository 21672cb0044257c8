package io.grapevine.run.api;

import io.grapevine.run.worker.RunHandler;
import io.grapevine.run.workspace.WorkFolders;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lets the owner of this machine remove what borrowers have left on its disk. */
@RestController
final class WorkspaceController {
  static final String PATH = "/api/v1/lending/workspaces";

  private final RunHandler handler;

  WorkspaceController(RunHandler handler) {
    this.handler = handler;
  }

  @DeleteMapping(path = PATH, produces = MediaType.APPLICATION_JSON_VALUE)
  WorkFolders.Freed remove() {
    return handler.removeWorkspaces();
  }
}
