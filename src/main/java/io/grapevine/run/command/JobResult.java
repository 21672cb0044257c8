package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.Folder;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** The result of a run without items: brings its files into the folder, and says what happened. */
record JobResult(Terminal terminal, PeerClient peer, RunRecord run, JsonNode job, JsonNode result) {

  /** The command's own, within what a process can return. */
  static int exitCode(JsonNode result) {
    int code = result.path("exitCode").asInt(RunRecord.FAILED);
    return code < 0 || code > 255 ? RunRecord.FAILED : code;
  }

  /** The tree with the output and the files; empty if the command left nothing. */
  static Optional<BlobId> outputs(JsonNode result) throws CommandException {
    Optional<BlobId> tree = BlobId.ofText(result.path("outputs").asString(""));
    if (tree.isEmpty() && result.hasNonNull("outputs")) {
      throw new CommandException("The machine sent a malformed result. Look at its log.");
    }
    return tree;
  }

  /**
   * The requester has the files of each result. It is another peer after {@code --home}. If it has
   * lost them, the machine that made them may still have them.
   */
  static List<String> sources(RunRecord run, JsonNode job, JsonNode result) throws UsageException {
    Optional<String> home = run.arguments().value(RunOption.HOME);
    String requester = home.orElse(job.path("requester").asString(""));
    String worker = result.path("peerId").asString("");
    return home.isEmpty() && PeerId.ofText(worker).isPresent()
        ? List.of(requester, worker)
        : List.of(requester);
  }

  /** Safe to repeat. Returns the lines for the user. */
  String bringBack(StatusLine status) throws IOException {
    List<String> lines = new ArrayList<>();
    String machine = result.path("machine").asString("the other machine");
    long fetched = result.path("bytesFetched").asLong(Long.MAX_VALUE);
    Tree sent = Tree.parse(Files.readAllBytes(run.file("sent")));
    if (run.withSize > sent.size() && fetched < run.withSize / 2) {
      List<String> names = new ArrayList<>();
      for (String path : run.arguments().all(RunOption.WITH)) {
        names.add(String.valueOf(run.folder.resolve(path).normalize().getFileName()));
      }
      lines.add(
          "%s %s already on %s; sent %s of %s"
              .formatted(
                  Words.some(names),
                  names.size() == 1 ? "was" : "were",
                  machine,
                  Words.size(fetched),
                  Words.size(run.withSize + sent.size())));
    }
    if (result.path("outOfMemory").asBoolean(false)) {
      lines.add("the command ran out of memory on " + machine + ". Ask for more with --memory");
    }
    StringBuilder summary = new StringBuilder();
    summary.append(exitCode(result) == 0 ? "" : "exit code " + exitCode(result) + " after ");
    summary.append(Words.time(result.path("seconds").asDouble(0)));
    Optional<BlobId> outputs = outputs(result);
    if (outputs.isPresent()) {
      summary.append(apply(outputs.get(), sent, status, lines));
    }
    lines.add(summary.toString());
    return String.join("\n", lines);
  }

  private String apply(BlobId outputs, Tree sent, StatusLine status, List<String> warnings)
      throws IOException {
    FileClient client = new FileClient(peer);
    client.fetch(
        outputs, sources(run, job, result), new ProgressBar(run + " fetches", status::show));
    Tree all = client.tree(outputs);
    Tree results = all.subtree("files");
    if (results.isEmpty()) {
      return "";
    }
    RunFiles files = new RunFiles(terminal, peer, run);
    Predicate<String> leftOut = files.leftOut();
    Map<String, Long> created = new TreeMap<>();
    Map<String, Long> changed = new TreeMap<>();
    List<String> moved = new ArrayList<>();
    for (Folder.Placed placed :
        files
            .folder()
            .apply(
                results,
                sent,
                leftOut,
                "." + run.name(),
                client.blocks(all, new ProgressBar(run + " brings back", status::show)))) {
      String path = placed.entry().path();
      if (!placed.path().equals(path)) {
        moved.add(FileNames.printable(path));
        created.put(placed.path(), placed.entry().size());
      } else {
        (sent.find(path).isPresent() ? changed : created)
            .merge(newTop(placed.entry(), sent), placed.entry().size(), Long::sum);
      }
    }
    if (!moved.isEmpty()) {
      warnings.add("changed here meanwhile, and not overwritten: " + Words.some(moved));
    }
    return listed("; new here: ", created) + listed("; changed: ", changed);
  }

  /** A new folder is named once, for all that it has. */
  private static String newTop(Tree.Entry entry, Tree sent) {
    String path = entry.path();
    for (int end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1)) {
      if (sent.find(path.substring(0, end)).isEmpty()) {
        return path.substring(0, end + 1);
      }
    }
    return entry.type() == Tree.Type.FOLDER ? path + "/" : path;
  }

  private static String listed(String heading, Map<String, Long> sizes) {
    List<String> names = new ArrayList<>();
    sizes.forEach(
        (path, size) -> names.add(FileNames.printable(path) + " (" + Words.size(size) + ")"));
    return names.isEmpty() ? "" : heading + Words.some(names);
  }
}
