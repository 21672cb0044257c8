package io.grapevine.cli.map;

import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What all jobs of a {@code map} have in common.
 *
 * @param digests the digests of the files that the fields name
 * @param arguments the fields with those digests, which tell whether an earlier result is still
 *     valid
 */
record MapTemplate(
    WorkType type,
    List<String> fields,
    List<String> options,
    Map<Path, Digest> digests,
    List<String> arguments) {
  /** Reads the shared files, or throws an {@link IllegalArgumentException} that says what to do. */
  static MapTemplate of(WorkType type, List<String> fields, List<String> options, Terminal terminal)
      throws IOException {
    List<String> shared = fields.stream().filter(it -> !getsInput(it)).toList();
    if (!fields.isEmpty() && shared.equals(fields)) {
      throw new IllegalArgumentException(
          "With further fields, name the one that gets each file, as in: video=@{} "
              + fields.getFirst());
    }
    if (options.stream().anyMatch(it -> it.startsWith("uniqueKey="))) {
      throw new IllegalArgumentException(
          "With a uniqueKey, all files would share one job. Leave it out.");
    }
    if (options.stream().anyMatch(it -> it.matches("(?i)delivery=at.most.once"))) {
      throw new IllegalArgumentException(
          "This command may submit a file again, so it cannot promise AT_MOST_ONCE. Use grapevine"
              + " submit for such jobs.");
    }
    Optional<String> mistake = Upload.mistakeIn(shared, terminal);
    if (mistake.isPresent()) {
      throw new IllegalArgumentException(mistake.get());
    }
    Map<Path, Digest> digests = new HashMap<>();
    List<String> arguments = new ArrayList<>(fields);
    for (Path file : shared.stream().flatMap(it -> Upload.fileIn(it, terminal).stream()).toList()) {
      Digest digest = Upload.digestOf(file);
      digests.put(file, digest);
      arguments.add(digest.hex());
    }
    return new MapTemplate(type, fields, options, digests, arguments);
  }

  private static boolean getsInput(String field) {
    return field.matches("[^=]+=@\\{}");
  }

  /** The fields for one file, in the words that {@code submit} takes. */
  List<String> fieldsFor(Path file) {
    return fields.stream()
        .map(it -> getsInput(it) ? it.replace("{}", file.toString()) : it)
        .toList();
  }
}
