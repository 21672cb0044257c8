package io.grapevine.run.receive;

import io.grapevine.cli.client.CommandException;
import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.files.Blocks;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.InterimChanges;
import io.grapevine.run.result.InterimResult;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Brings files of one attempt into the project while its command runs: once for {@code fetch}, and
 * again and again for {@code --live}. For one thread, except for {@link #close}.
 */
public final class EarlyFetch implements Closeable {
  private final Run run;
  private final RunJobs jobs;
  private final JobId job;
  private final JobChannel channel;
  private final ProjectFiles files;
  private final Tree sent;
  private final TransferProgress progress;

  /** The id of the last tree that was merged without a failure. */
  private String merged = "";

  private volatile boolean isClosed;

  /** Connects to the attempt that runs now. It throws as {@link RunJobs#open} does. */
  public EarlyFetch(Run run, JobId job, RunJobs jobs, ProjectCache cache, TransferProgress progress)
      throws IOException {
    this.run = run;
    this.jobs = jobs;
    this.job = job;
    this.progress = progress;
    files = ProjectFiles.of(cache, run);
    sent = run.sentTree();
    channel = jobs.open(job, InterimResult.CHANNEL);
  }

  /**
   * What one call has brought.
   *
   * @param unread the paths that the worker could not read
   * @param bytes that came over the network
   */
  public record Brought(Outcome outcome, List<String> unread, long bytes) {}

  /**
   * Merges what is at and below some paths now.
   *
   * @param paths relative to the project's root
   * @return empty if the command has changed nothing there, or if its result has come meanwhile
   * @throws CommandException if the command has moved git's refs
   */
  public Optional<Brought> bring(List<String> paths) throws IOException {
    InterimResult.Request request = new InterimResult.Request(Set.copyOf(paths));
    // Under the lock, so that older files never follow newer ones, or the result.
    try (var _ = run.lockFiles()) {
      InterimResult interim = request.call(channel.input(), channel.output());
      if (interim.gitChanged()) {
        throw new CommandException(
            "The command has changed HEAD or refs of git, so its files go to %s/ when it ends."
                .formatted(run.name()));
      }
      List<String> unread = interim.unread().stream().sorted().toList();
      if (interim.outputs().equals(merged)) {
        return Optional.of(new Brought(Outcome.NONE, unread, 0));
      }
      long bytes = fetch(interim);
      try (var _ = run.lockFolder(files.project())) {
        return merge(interim, request).map(outcome -> new Brought(outcome, unread, bytes));
      }
    } finally {
      jobs.files().release(this);
    }
  }

  private long fetch(InterimResult interim) throws IOException {
    PeerId worker =
        jobs.find(job)
            .flatMap(Job::liveAttempt)
            .filter(attempt -> attempt.id().number() == interim.attempt())
            .orElseThrow(() -> new IOException("the attempt is over"))
            .worker();
    long[] shown = {0, 0};
    JobFiles.Listener listener =
        (present, total) -> {
          if (isClosed) {
            throw new InterruptedIOException("the download was ended");
          }
          progress.expect(total - shown[1]);
          progress.advance(present - shown[0]);
          shown[0] = present;
          shown[1] = total;
        };
    try {
      return jobs.files().fetch(this, BlobId.parse(interim.outputs()), List.of(worker), listener);
    } catch (NoSuchFileException ended) {
      throw new IOException("the attempt is over", ended);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    }
  }

  private Optional<Outcome> merge(InterimResult interim, InterimResult.Request request)
      throws IOException {
    Blocks blocks = jobs.store();
    Tree outputs = Tree.read(blocks, BlobId.parse(interim.outputs()));
    if ((outputs.isEmpty() && Files.notExists(run.undoLog())) || jobs.isOver(job)) {
      return Optional.empty();
    }
    RunChanges changes =
        new RunChanges(
            interim.outputs(),
            files.withoutStoredForms(sent, outputs, blocks, new Remarks()),
            blocks,
            interim.startedNanos(),
            interim.nowNanos());
    Outcome outcome =
        files
            .merge(run)
            .mergeEarly(
                sent,
                run.sent().scannedNanos(),
                interim.attempt(),
                new InterimChanges(changes, request.paths(), interim.unread()),
                files.rules(sent, run.request().out(0)));
    merged = outcome.failures().isEmpty() ? interim.outputs() : "";
    return Optional.of(outcome);
  }

  /** Whether a failure is worth a line. Any other says that the command cannot be reached now. */
  public static boolean isLocal(IOException failure) {
    return failure instanceof CommandException
        || failure instanceof FileSystemException
        || failure instanceof DiskException
        || failure instanceof FileChangedException;
  }

  /** Ends a download, but lets a merge finish. Any thread may call it. */
  @Override
  public void close() {
    isClosed = true;
    channel.close();
  }
}
