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
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.attribute.BasicFileAttributes;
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
 * Processes each input file of the {@code map} command on a virtual thread: submits a job, waits
 * for it, saves its result, and releases it.
 *
 * <p>Each step is recorded in the journal and is idempotent. For example, if the command is killed
 * just after a submission, the next run finds only the idempotency key. It resubmits the file with
 * that key and gets the same job back.
 */
final class MapRun {
  /** Maximum number of files in progress at a time. */
  private static final int WINDOW = 200;

  /** Number of times that the peer may lose a file's job or result before the file fails. */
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

  /** Returns when every file is done or has failed. Throws on an error that affects all files. */
  void run(List<MapInput> inputs) throws IOException {
    cancelOrphans(inputs);
    // Handle jobs from an earlier run first, because their results may occupy disk space that new
    // jobs need.
    Queue<MapInput> waiting =
        inputs.stream()
            .sorted(Comparator.comparing(it -> journal.find(it.name()).map(Entry::job).isEmpty()))
            .collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    try {
      var ends = new ExecutorCompletionService<Boolean>(threads);
      // The poller terminates only by throwing, which aborts the run.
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

  /**
   * Cancels and releases jobs whose input file was deleted (perhaps because the job hung), so that
   * they no longer occupy a slot or disk space.
   */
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

  /**
   * Returns the journal entry to continue from, and cancels an earlier job that is now obsolete.
   */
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
          "Its result would overwrite the existing %s result for %s. Save to another folder, or delete the existing result."
              .formatted(earlier.work().type(), earlier.source()));
    }
    boolean isSame = earlier.work().equals(work);
    OpenJob job = earlier.job();
    if (job != null && job.id() != null && !(isSame && job.options().equals(template.options()))) {
      jobs.cancel(job.id());
    }
    if (isSame) {
      // Update the source path, because the input folder may have been moved.
      Entry moved =
          new Entry(input.name(), source, work, job, earlier.outputs(), earlier.written());
      return moved.equals(earlier) ? earlier : journal.record(moved);
    }
    if (output.hasAny(earlier)) {
      progress.noteOnce(
          "Some files have changed, or use different fields than before. Their new results replace"
              + " earlier files and folders of the same name.");
    }
    release(input.name());
    return new Entry(input.name(), source, work, null, List.of(), earlier.written());
  }

  private Digest digestOf(MapInput input) throws FileFailedException, InterruptedException {
    if (!MapInput.isDecodable(input.file())) {
      throw new FileFailedException(
          "The file name is not valid in your locale's encoding. Rename the file, or set"
              + " LC_ALL=C.UTF-8 if its name is in UTF-8.");
    }
    // A link could lead to a secret outside the folder, and reading a pipe could block forever.
    if (Files.isSymbolicLink(input.file())) {
      throw new FileFailedException(
          "It is a symbolic link, and links inside a folder are not followed. Replace it with a"
              + " copy or a hard link, or name the files themselves, as in videos/*.");
    }
    readers.acquire();
    try {
      if (!Files.readAttributes(input.file(), BasicFileAttributes.class).isOther()) {
        return Upload.digestOf(input.file());
      }
    } catch (IOException failed) {
      throw new FileFailedException(
          "The file cannot be read (%s). Check its permissions.".formatted(failed));
    } finally {
      readers.release();
    }
    throw new FileFailedException(
        "It is not a regular file, but a pipe, a socket or a device. Leave it out of the inputs.");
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
   * Waits for the entry's job, submitting one if necessary, and saves its result. Returns false if
   * the file must be resubmitted.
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
      // A job from an earlier run may have failed on a bug that has since been fixed, so resubmit
      // the file. A job that must not run twice is reported first, and only the next run repeats
      // it.
      if (entry.job() != null && !job.path("delivery").asString("").equals("AT_MOST_ONCE")) {
        return false;
      }
      throw new FileFailedException("%s (job %s)".formatted(job.path("error").asString(""), id));
    }
    var _ = journal.record(submitted.withOutputs(output.save(input, job, entry)));
    journal.sync();
    progress.saved(input, job);
    return true;
  }

  /**
   * Releases an input's job, if any. Failed jobs are released too, because their files would
   * otherwise stay protected from eviction.
   */
  private void release(String input) throws IOException {
    Entry entry = journal.find(input).orElse(null);
    if (entry != null && entry.job() != null && entry.job().id() != null) {
      jobs.release(entry.job().id());
      var _ = journal.record(entry.withJob(null));
    }
  }
}
