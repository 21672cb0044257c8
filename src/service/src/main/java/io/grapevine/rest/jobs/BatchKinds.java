package io.grapevine.rest.jobs;

import io.grapevine.job.Content;
import java.util.List;
import java.util.Optional;

/** The kinds of batches that features have declared. */
record BatchKinds(List<BatchKind> all) {
  /** The kind of a batch; empty for an ordinary one. */
  Optional<BatchKind> of(Content payload) {
    return all.stream().filter(kind -> kind.describes(payload)).findFirst();
  }

  /**
   * Rewrites the path of a {@link BatchKind} to the generic batch path, which every peer serves.
   * Other paths are unchanged.
   */
  String asBatchPath(String path) {
    return all.stream()
        .filter(kind -> (path + "/").startsWith(kind.path() + "/"))
        .findFirst()
        .map(kind -> BatchController.PATH + path.substring(kind.path().length()))
        .orElse(path);
  }
}
