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
 * The parameters shared by all jobs of one {@code map} command.
 *
 * @param digests the digests of the files referenced by the fields
 * @param arguments the fields plus those digests, used to decide whether an earlier result is still
 *     valid
 */
record MapTemplate(
    WorkType type,
    List<String> fields,
    List<String> options,
    Map<Path, Digest> digests,
    List<String> arguments) {
  /**
   * Validates the arguments and hashes the shared files. Throws an {@link IllegalArgumentException}
   * with a user-facing message if the arguments are invalid.
   */
  static MapTemplate of(WorkType type, List<String> fields, List<String> options, Terminal terminal)
      throws IOException {
    List<String> shared = fields.stream().filter(it -> !getsInput(it)).toList();
    if (!fields.isEmpty() && shared.equals(fields)) {
      throw new IllegalArgumentException(
          "With extra fields, name the field that receives each file, as in: video=@{} "
              + fields.getFirst());
    }
    if (options.stream().anyMatch(it -> it.startsWith("uniqueKey="))) {
      throw new IllegalArgumentException(
          "With a uniqueKey, all files would share one job. Omit this option.");
    }
    if (options.stream().anyMatch(it -> it.matches("(?i)delivery=at.most.once"))) {
      throw new IllegalArgumentException(
          "This command may submit a file again, so it cannot guarantee AT_MOST_ONCE. Use grapevine"
              + " submit for such jobs.");
    }
    Optional<String> mistake = Upload.findUsageError(shared, terminal);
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

  /** Returns the fields for one input file, in the argument syntax of {@code submit}. */
  List<String> fieldsFor(Path file) {
    return fields.stream()
        .map(it -> getsInput(it) ? it.replace("{}", file.toString()) : it)
        .toList();
  }
}
