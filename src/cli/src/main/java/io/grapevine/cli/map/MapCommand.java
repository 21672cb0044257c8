package io.grapevine.cli.map;

import static java.util.Objects.requireNonNull;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import io.grapevine.job.WorkType;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Runs one job for each file in a folder, or for each item of a table or a list. This class parses
 * the arguments, and {@link MapRun} or {@link ItemsRun} does the work through the REST API.
 */
@Command(
    name = "map",
    description = {
      "Submit a job for each file, and save each result as soon as it is ready.",
      "With --items, submit a job for each row or line, and print the results in that order.",
      "Run the same command again to resume, and to redo files that failed or changed."
    })
public final class MapCommand extends PeerCommand {
  @Parameters(index = "0", paramLabel = "TYPE", description = "The work type.")
  @Nullable WorkType type;

  @Parameters(
      index = "1..*",
      paramLabel = "INPUT",
      description =
          "Folders or files, and optional extra fields as NAME=TEXT or NAME=@FILE. With extra"
              + " fields, use NAME=@{} to name the field that receives each file.")
  List<String> words = new ArrayList<>();

  @Option(
      names = "--items",
      paramLabel = "FILE",
      description =
          "A table, a list or JSON with the items, in place of INPUT. - is standard input.")
  @Nullable String items;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "The format of the items: csv, txt, json or jsonl. The default is the file's extension."
              + " Without one, text that begins with [ is json, with { jsonl, and any"
              + " other without a separator or a quote txt.")
  ItemsFile.@Nullable Format format;

  @Option(
      names = "--decimal-point",
      description =
          "Read 1.250 in a table or a list as 1.25. By default it is refused, since the point may"
              + " mark thousands.")
  boolean hasDecimalPoint;

  @Option(
      names = "--save",
      paramLabel = "DIR",
      description = "The folder for the results. It is optional with --items.")
  @Nullable Path folder;

  @Option(
      names = {"-o", "--option"},
      paramLabel = "NAME=VALUE",
      description = "An option for each job, such as attemptTimeout=2h.")
  List<String> options = new ArrayList<>();

  public MapCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    if (items == null
        ? words.isEmpty() || folder == null || format != null || hasDecimalPoint
        : !words.isEmpty()) {
      terminal.note("Specify either folders or files and --save DIR, or --items FILE.");
      return ExitCode.USAGE;
    }
    return items == null ? mapFiles() : mapItems(items);
  }

  private int mapItems(String name) throws IOException {
    ItemsFile file = ItemsFile.read(name, format, hasDecimalPoint, terminal);
    var run = new ItemsRun(terminal, peer, requireNonNull(type), options, file);
    boolean hasSucceeded =
        folder == null ? run.print() : run.save(terminal.folder().resolve(folder));
    return hasSucceeded ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  private int mapFiles() throws IOException {
    List<String> fields = words.stream().filter(this::isField).toList();
    List<Path> paths =
        words.stream().filter(it -> !isField(it)).map(terminal.folder()::resolve).toList();
    Path target = terminal.folder().resolve(requireNonNull(folder));
    MapTemplate template;
    SortedMap<String, Path> files;
    try {
      template = MapTemplate.of(requireNonNull(type), fields, options, terminal);
      files = MapInput.find(paths, target, terminal);
    } catch (IllegalArgumentException mistake) {
      terminal.note(String.valueOf(mistake.getMessage()));
      return ExitCode.USAGE;
    }
    // Fail fast on a wrong address or key. Later calls retry while the peer is unreachable.
    var _ = peer.call("GET", "/queues/" + type);
    try (var journal = new MapJournal(target)) {
      List<MapInput> inputs = MapInput.of(files, journal);
      try (var progress = new MapProgress(terminal, inputs)) {
        new MapRun(
                new MapJobs(terminal, peer, template, progress),
                template,
                journal,
                new MapOutput(peer, target, journal),
                progress)
            .run(inputs);
        return progress.hasFailures() ? ExitCode.SOFTWARE : ExitCode.OK;
      }
    }
  }

  /** Whether an argument is a form field rather than an existing path such as {@code year=2030}. */
  private boolean isField(String word) {
    return Upload.isField(word) && !new File(terminal.folder().toFile(), word).exists();
  }
}
