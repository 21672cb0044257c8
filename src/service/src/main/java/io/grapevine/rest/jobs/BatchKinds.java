package io.grapevine.rest.jobs;

import io.grapevine.job.Content;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The kinds of batches that features have declared. */
record BatchKinds(List<BatchKind> all) {
  /** The kind of a batch; empty for an ordinary one. */
  Optional<BatchKind> of(Content payload) {
    return all.stream().filter(kind -> kind.describes(payload)).findFirst();
  }

  /** The same call as one of ordinary batches, which every peer has. Other paths stay. */
  String asBatchPath(String path) {
    return all.stream()
        .filter(kind -> (path + "/").startsWith(kind.path() + "/"))
        .findFirst()
        .map(kind -> BatchController.PATH + path.substring(kind.path().length()))
        .orElse(path);
  }

  /** The patterns of all calls about one batch. */
  List<String> pathPatterns() {
    return Stream.concat(Stream.of(BatchController.PATH), all.stream().map(BatchKind::path))
        .map(path -> path + "/{id}/**")
        .toList();
  }
}
