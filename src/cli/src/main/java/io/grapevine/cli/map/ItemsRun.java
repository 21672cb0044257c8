package io.grapevine.cli.map;

import static io.grapevine.cli.common.JobJson.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.grapevine.cli.common.CallBackoff;
import io.grapevine.cli.common.CallException;
import io.grapevine.cli.common.JobJson;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import io.grapevine.cli.map.MapJournal.Entry;
import io.grapevine.cli.map.MapJournal.OpenJob;
import io.grapevine.cli.map.MapJournal.Work;
import io.grapevine.cli.map.ResultLines.Line;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs {@code map --items}: submits the items as one batch, and prints a line for each in the order
 * of the input.
 *
 * <p>With a folder, the journal records the batch, so the next run with the same items continues
 * it. If that batch has failures that an earlier run has reported, the next run retries it, which
 * repeats only those items. A folder holds the results of one input only, because those of two
 * would be numbered alike.
 */
final class ItemsRun {
  private static final String RESULTS = "results.jsonl";
  private static final String START_OVER = "To run all items again, save to another folder.";

  private final Terminal terminal;
  private final PeerClient peer;
  private final WorkType type;
  private final List<String> options;
  private final ItemsFile items;

  private int printed;
  private int failures;

  /** Whether a line refers to a job for its result, which the peer must therefore keep. */
  private boolean refersToJobs;

  @FunctionalInterface
  private interface Call<T> {
    T run() throws IOException;
  }

  @FunctionalInterface
  private interface Renderer {
    Bytes render(Line line) throws IOException;
  }

  ItemsRun(
      Terminal terminal, PeerClient peer, WorkType type, List<String> options, ItemsFile items) {
    this.terminal = terminal;
    this.peer = peer;
    this.type = type;
    this.options = options;
    this.items = items;
  }

  /** Prints the results, and returns whether all items have succeeded. */
  boolean print() throws IOException {
    requirePeer();
    String batch = submit(new OpenJob(UUID.randomUUID().toString(), options, null));
    collect(batch, Line::text, OutputStream.nullOutputStream());
    if (refersToJobs) {
      terminal.note("Some results are files. To save one: grapevine result JOB --save DIR");
    } else if (failures == 0) {
      release(batch);
    }
    return failures == 0;
  }

  /** Like {@link #print}, but also saves the lines and the files of the results in a folder. */
  boolean save(Path folder) throws IOException {
    try (var journal = new MapJournal(folder)) {
      MapOutput output = new MapOutput(peer, folder, journal);
      Entry entry = plan(journal, folder);
      if (entry.job() == null && !entry.outputs().isEmpty()) {
        if (!journal.all().stream().allMatch(output::hasAll)) {
          throw new IOException(
              "Some results in %s have been deleted. %s".formatted(folder, START_OVER));
        }
        try (InputStream saved = Files.newInputStream(folder.resolve(RESULTS))) {
          show(saved);
        }
        terminal.note("All items were already done. " + START_OVER);
        return true;
      }
      requirePeer();
      Entry running = begin(journal, entry);
      OpenJob job = requireNonNull(running.job());
      String batch = requireNonNull(job.id());
      Path draft = journal.newDraft();
      try (OutputStream copy = new BufferedOutputStream(Files.newOutputStream(draft))) {
        collect(batch, new ItemFiles(peer, output, journal, running.work())::render, copy);
      }
      Map<String, String> saved =
          output.save(RESULTS, Upload.digestOf(draft), Files.newInputStream(draft), running);
      Files.delete(draft);
      var _ = journal.record(running.withOutputs(saved).withJob(failures == 0 ? null : job));
      journal.sync();
      if (failures == 0) {
        release(batch);
      } else {
        terminal.note("Run the same command again to retry only the failed items.");
      }
      return failures == 0;
    }
  }

  /** Fails fast on a wrong address or key. Later calls retry while the peer is unreachable. */
  private void requirePeer() throws IOException {
    var _ = peer.call("GET", "/queues/" + type);
  }

  /** Returns the journal's entry for these items. */
  private Entry plan(MapJournal journal, Path folder) throws IOException {
    Work work = new Work(Digest.of(items.content().array()).hex(), type.name(), items.reading());
    if (journal.all().stream()
        .anyMatch(it -> !it.work().equals(work) && (it.job() != null || !it.written().isEmpty()))) {
      throw new IOException(
          "%s has the results of other items, of another --format or --decimal-point, or of another work type. Save to another folder."
              .formatted(folder));
    }
    return journal
        .find(RESULTS)
        .filter(it -> it.work().equals(work))
        .orElse(new Entry(RESULTS, "", work, null, List.of(), Map.of()));
  }

  /**
   * Continues, retries or submits the entry's batch, and records it. Each call is idempotent, so an
   * interruption between the call and the record repeats nothing.
   */
  private Entry begin(MapJournal journal, Entry entry) throws IOException {
    OpenJob job =
        entry.job() == null
            ? new OpenJob(UUID.randomUUID().toString(), options, null)
            : entry.job();
    String id = job.id();
    if (id == null) {
      var _ = journal.record(withBatch(entry, job));
      journal.sync();
      try {
        id = submit(job);
      } catch (CallException refused) {
        if (!refused.isTemporary()) {
          var _ = journal.record(entry.withJob(null));
        }
        throw refused;
      }
    }
    requireAllOptionsOf(job);
    List<String> changed = options.stream().filter(it -> !job.options().contains(it)).toList();
    // Outputs exist only if an earlier run has reported the end of this batch.
    id = resume(id, changed, !entry.outputs().isEmpty());
    return journal.record(withBatch(entry, new OpenJob(job.key(), options, id)));
  }

  /** A retry cannot remove an option, and can change only these four. */
  private void requireAllOptionsOf(OpenJob job) throws IOException {
    for (String earlier : job.options()) {
      String name = earlier.substring(0, earlier.indexOf('=') + 1);
      boolean mayChange = name.matches("(timeout|attemptTimeout|maxAttempts|backoff)=");
      if (options.stream().noneMatch(it -> mayChange ? it.startsWith(name) : it.equals(earlier))) {
        throw new IOException(
            "The batch has the option %s. Repeat it. %s".formatted(earlier, START_OVER));
      }
    }
  }

  /**
   * Returns the batch to wait for, which is a retry if the user knows of its failures or has
   * changed its options.
   */
  private String resume(String id, List<String> changed, boolean isReported) throws IOException {
    try {
      JsonNode batch = call("/jobs/" + id, Request.GET);
      if (!changed.isEmpty() && !batch.hasNonNull("finishedAt")) {
        throw new IOException(
            "The batch is still running without %s. Repeat the earlier command, or first run: grapevine cancel %s"
                .formatted(String.join(" ", changed), id));
      }
      boolean isRetried = isReported || !changed.isEmpty() || batch.hasNonNull("retriedBy");
      return isRetried && batch.hasNonNull("failure")
          ? text(
              call("/jobs/" + id + "/retry?" + PeerClient.query(changed), Request.of("POST")), "id")
          : id;
    } catch (CallException refused) {
      throw refused.isTemporary()
          ? refused
          : new IOException(refused.getMessage() + " " + START_OVER, refused);
    }
  }

  private static Entry withBatch(Entry entry, OpenJob job) {
    return new Entry(entry.input(), entry.source(), entry.work(), job, List.of(), entry.written());
  }

  private String submit(OpenJob job) throws IOException {
    String path = "/batches?type=" + type + "&" + PeerClient.query(job.options());
    return text(call(path, items.request().with("Idempotency-Key", job.key())), "id");
  }

  /** Prints each line as soon as all earlier items have finished, until the batch has ended. */
  private void collect(String batch, Renderer renderer, OutputStream copy) throws IOException {
    terminal.note("Batch " + batch);
    try (var lines = new ResultLines();
        var progress = new ItemsProgress(terminal)) {
      JsonNode job;
      do {
        job = call("/jobs/" + batch, Request.GET.with("Prefer", "wait=1"));
        fetch(batch, lines);
        progress.erase();
        for (Line next; (next = lines.take(printed + 1)) != null; ) {
          emit(next, renderer, copy);
        }
        progress.show(job);
        if (!job.hasNonNull("finishedAt")) {
          CallBackoff.sleep(0); // A busy peer answers without waiting.
        }
      } while (!job.hasNonNull("finishedAt"));
      progress.erase();
      emitRest(job, renderer, copy);
      JobJson.differingVersions(job).forEach(terminal::note);
    }
    terminal.note("Items: %s succeeded, %s failed.".formatted(printed - failures, failures));
  }

  /** A batch that is cancelled or expires has no lines for the items that it has not begun. */
  private void emitRest(JsonNode batch, Renderer renderer, OutputStream copy) throws IOException {
    JsonNode children = batch.path("children");
    int ended = children.path("succeeded").asInt(0) + children.path("failed").asInt(0);
    if (children.path("total").asInt(0) == 0) {
      throw new IOException("The batch has not run. " + text(batch.path("failure"), "detail"));
    }
    if (printed < ended) {
      throw new IOException(
          "Only %s of %s results have arrived. Check any proxy in front of the peer."
              .formatted(printed, ended));
    }
    while (printed < children.path("total").asInt(0)) {
      ObjectNode line = JsonMapper.shared().createObjectNode().put("item", printed + 1);
      line.set("failure", batch.path("failure"));
      emit(
          new Line(printed + 1, "failure", Bytes.wrap((line + "\n").getBytes(UTF_8))),
          renderer,
          copy);
    }
  }

  private void fetch(String batch, ResultLines lines) throws IOException {
    var _ =
        retrying(
            () -> {
              String after = lines.lastItem() == 0 ? "" : "?after=" + lines.lastItem();
              try (InputStream response =
                  peer.open("/batches/" + batch + "/results" + after, "*/*", 0)) {
                lines.add(response);
              }
              return lines;
            });
  }

  private void emit(Line line, Renderer renderer, OutputStream copy) throws IOException {
    Bytes text = renderer.render(line);
    text.stream().transferTo(copy);
    show(text.stream());
    printed++;
    failures += line.kind().equals("failure") ? 1 : 0;
    refersToJobs |= line.kind().equals("job");
  }

  private void show(InputStream text) throws IOException {
    if (terminal.isInteractive()) {
      Terminal.copyText(text, terminal.out());
    } else {
      text.transferTo(terminal.out());
    }
    if (terminal.out().checkError()) {
      throw new IOException("The results could not be written to stdout.");
    }
  }

  /** Ignores a permanent refusal, as for a batch that has been deleted. */
  private void release(String batch) throws IOException {
    try {
      var _ = call("/jobs/" + batch + "/release", Request.of("POST"));
    } catch (CallException refused) {
      if (refused.isTemporary()) {
        throw refused;
      }
    }
  }

  private JsonNode call(String path, Request request) throws IOException {
    return retrying(() -> peer.call(path, request));
  }

  private <T> T retrying(Call<T> call) throws IOException {
    var backoff = new CallBackoff(MapJobs.MAX_OUTAGE);
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return call.run();
      } catch (CallException failed) {
        backoff.sleepOrRethrow(failed);
        if (isFirst) {
          terminal.note(failed.getMessage() + " Retrying for up to ten minutes.");
        }
      }
    }
  }
}
