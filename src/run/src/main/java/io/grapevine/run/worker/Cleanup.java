package io.grapevine.run.worker;

import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.run.workspace.WorkFolders;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * The payload of a job that removes workspaces of its client in place of running a command.
 *
 * @param isAll whether all of its workspaces and its home go, or only those of the project
 */
record Cleanup(boolean isAll, Optional<String> project) {
  static final String ATTRIBUTE = "clean";

  /** It books no processor, so a machine that is busy or full still takes it. */
  static final Requirements REQUIREMENTS =
      new Requirements(List.of(new Requirement(ATTRIBUTE, Comparison.EQUALS, "true")), List.of());

  /** Reads a payload that satisfies the schema; empty if it is a command. */
  static Optional<Cleanup> of(JsonNode json) {
    return json.path("clean")
        .stringValueOpt()
        .map(scope -> new Cleanup(scope.equals("all"), json.path("project").stringValueOpt()));
  }

  WorkFolders.Freed run(WorkFolders folders, String client) {
    return isAll ? folders.removeClient(client) : folders.removeProject(client, project);
  }
}
