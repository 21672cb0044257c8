package io.grapevine.cli.map;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.cli.common.CallException;
import io.grapevine.cli.common.Upload;
import io.grapevine.cli.map.MapJournal.Entry;
import io.grapevine.cli.map.MapJournal.OpenJob;
import io.grapevine.cli.map.MapJournal.Work;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Takes each file of a {@code map} through its steps, on a virtual thread: submit a job, await it,
 * save its result, and release it.
 *
 * <p>The journal gets a line between any two steps, and each step can be repeated. For example, the
 * command is killed just after a submission. The next run finds only the idempotency key, submits
 * the file with it again, and so gets the same job.
 */
final class MapRun {
  /** The most files that are under way at once. */
  private static final int WINDOW = 200;

  /** A file fails once the peer has lost so many of its results. */
  private static final int MAX_LOSSES = 3;

  private final MapJobs jobs;
  private final MapPoller poller;
  private final MapTemplate template;
  private final MapJournal journal;
  private final MapOutput output;
  private final MapProgress progress;
  private final Semaphore readers = new Semaphore(2, true);

  /** A failure that concerns only one file. */
  static final class FileFailedException extends IOException {
    FileFailedException(@Nullable String message) {
      super(message);
    }
  }

  MapRun(
      MapJobs jobs,
      MapTemplate template,
      MapJournal journal,
      MapOutput output,
      MapProgress progress) {
    this.jobs = jobs;
    this.poller = new MapPoller(jobs, progress);
    this.template = template;
    this.journal = journal;
    this.output = output;
    this.progress = progress;
  }

  /** Returns when each file is done or has failed, and throws if no file could go on. */
  void run(List<MapInput> inputs) throws IOException {
    cancelOrphans(inputs);
    // The jobs of an earlier run come first, since their results may have the room that new ones
    // need.
    Queue<MapInput> waiting =
        inputs.stream()
            .sorted(Comparator.comparing(it -> journal.find(it.name()).map(Entry::job).isEmpty()))
            .collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    try {
      var ends = new ExecutorCompletionService<Boolean>(threads);
      // This task ends only by failing, which ends the run.
      var _ =
          ends.submit(
              () -> {
                poller.run();
                return true;
              });
      for (int i = 0; i < WINDOW; i++) {
        var _ =
            ends.submit(
                () -> {
                  for (MapInput input; (input = waiting.poll()) != null; ) {
                    process(input);
                  }
                  return true;
                });
      }
      for (int i = 0; i < WINDOW; i++) {
        ends.take().get();
      }
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException own ? own : new IOException(failed.getCause());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("The command was interrupted.", interrupted);
    } finally {
      waiting.clear();
      threads.shutdownNow();
      threads.close();
    }
  }

  /** The job of a file that was deleted, perhaps because it hung, must not hold a slot or room. */
  private void cancelOrphans(List<MapInput> inputs) throws IOException {
    Set<String> names = inputs.stream().map(MapInput::name).collect(Collectors.toSet());
    for (Entry entry : journal.all()) {
      if (entry.job() != null
          && entry.job().id() != null
          && !names.contains(entry.input())
          && !new File(entry.source()).exists()) {
        jobs.cancel(entry.job().id());
        release(entry.input());
      }
    }
  }

  private void process(MapInput input) throws IOException, InterruptedException {
    try {
      Entry entry = plan(input);
      if (output.hasAll(entry)) {
        progress.skipped(input);
      } else {
        complete(input, entry);
      }
    } catch (FileFailedException | DamagedDataException failed) {
      progress.failed(input, String.valueOf(failed.getMessage()));
    } catch (FileSystemException | InvalidPathException failed) {
      progress.failed(input, failed.toString());
    }
    release(input.name());
  }

  /** Returns the entry to go on with, and cancels an earlier job that is no longer wanted. */
  private Entry plan(MapInput input) throws IOException, InterruptedException {
    Work work = new Work(digestOf(input).hex(), template.type().name(), template.arguments());
    String source = input.file().toString();
    Entry earlier = journal.find(input.name()).orElse(null);
    if (earlier == null) {
      return new Entry(input.name(), source, work, null, List.of(), Map.of());
    }
    boolean isOtherFile =
        !earlier.source().equals(source) && !earlier.work().digest().equals(work.digest());
    if ((isOtherFile || !earlier.work().type().equals(work.type())) && output.hasAny(earlier)) {
      throw new FileFailedException(
          "Its result would replace that of %s for %s. Save this one in another folder, or delete that one."
              .formatted(earlier.work().type(), earlier.source()));
    }
    boolean isSame = earlier.work().equals(work);
    OpenJob job = earlier.job();
    if (job != null && job.id() != null && !(isSame && job.options().equals(template.options()))) {
      jobs.cancel(job.id());
    }
    if (isSame) {
      // The folder may have been moved.
      Entry moved =
          new Entry(input.name(), source, work, job, earlier.outputs(), earlier.written());
      return moved.equals(earlier) ? earlier : journal.record(moved);
    }
    if (output.hasAny(earlier)) {
      progress.noteOnce(
          "Some files have changed, or get other fields than before. Their new results replace"
              + " earlier files and folders of the same name.");
    }
    release(input.name());
    return new Entry(input.name(), source, work, null, List.of(), earlier.written());
  }

  private Digest digestOf(MapInput input) throws FileFailedException, InterruptedException {
    if (!MapInput.isDecodable(input.file())) {
      throw new FileFailedException(
          "The file name is not valid in your locale's encoding. Rename the file, or change the"
              + " locale.");
    }
    readers.acquire();
    try {
      return Upload.digestOf(input.file());
    } catch (IOException failed) {
      throw new FileFailedException(
          "It cannot be read (%s). Check its permissions.".formatted(failed));
    } finally {
      readers.release();
    }
  }

  private void complete(MapInput input, Entry planned) throws IOException, InterruptedException {
    int losses = 0;
    for (Entry entry = planned; ; entry = entry.withJob(null)) {

      try {
        if (collect(input, entry)) {
          return;
        }
      } catch (CallException failed) {
        if (failed.isTemporary()
            || failed.is("unauthenticated", "right-missing", "invalid-request")) {
          throw failed; // This would happen to every file.
        }
        boolean isLost =
            failed.is("job-not-found", "file-gone", "data-damaged", "idempotency-conflict");
        if (!isLost || ++losses == MAX_LOSSES) {
          throw new FileFailedException(failed.getMessage());
        }
      }
      release(input.name());
    }
  }

  /**
   * Saves the result of the entry's job or a new one. Returns false if it has to be submitted anew.
   */
  private boolean collect(MapInput input, Entry entry) throws IOException, InterruptedException {
    OpenJob open =
        requireNonNullElse(
            entry.job(), new OpenJob(UUID.randomUUID().toString(), template.options(), null));
    String id = open.id();
    if (id == null) {
      var _ = journal.record(entry.withJob(open));
      id = jobs.submit(input, new Digest(entry.work().digest()), open.key());
    }
    Entry submitted = journal.record(entry.withJob(new OpenJob(open.key(), open.options(), id)));
    jobs.markOpen(id);
    JsonNode job = poller.await(id);
    if (!job.path("status").asString("").equals("SUCCEEDED")) {
      // An earlier run may have submitted it to code that is mended now.
      if (entry.job() != null) {
        return false;
      }
      throw new FileFailedException("%s (job %s)".formatted(job.path("error").asString(""), id));
    }
    var _ = journal.record(submitted.withOutputs(output.save(input, job, entry)));
    journal.sync();
    progress.saved(input, job);
    return true;
  }

  /** The files of a failed job are released too, or they would stay in the quota for an hour. */
  private void release(String input) throws IOException {
    Entry entry = journal.find(input).orElse(null);
    if (entry != null && entry.job() != null && entry.job().id() != null) {
      jobs.release(entry.job().id());
      var _ = journal.record(entry.withJob(null));
    }
  }
}
