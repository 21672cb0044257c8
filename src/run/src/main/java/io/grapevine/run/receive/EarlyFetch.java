package io.grapevine.run.receive;

import io.grapevine.cli.client.CommandException;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.files.DiskException;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.JobId;
import io.grapevine.run.folder.Conflict;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.SnapshotClient;
import io.grapevine.run.folder.SnapshotClient.Progress;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/**
 * Brings files of one attempt into the project while its command runs: once for {@code fetch}, and
 * again and again for {@code --live}. For one thread, except for {@link #disconnect}.
 */
public final class EarlyFetch implements Closeable {
  private final Run run;
  private final RunJobs jobs;
  private final JobId job;
  private final JobChannel channel;
  private final ProjectFiles files;
  private final Tree sent;
  private final int attempt;
  private final SnapshotClient client;
  private boolean isComplete;

  /** Connects to the attempt that runs now. It throws as {@link RunJobs#open} does. */
  public EarlyFetch(Run run, JobId job, RunJobs jobs, ProjectCache cache, TransferProgress progress)
      throws IOException {
    this.run = run;
    this.jobs = jobs;
    this.job = job;
    files = ProjectFiles.of(cache, run);
    sent = run.sentTree();
    channel = jobs.open(job, SnapshotClient.CHANNEL);
    try {
      attempt = new DataInputStream(channel.input()).readInt();
      client =
          new SnapshotClient(
              channel.input(), channel.output(), run.project().root(), run.file(""), progress);
    } catch (IOException | RuntimeException failed) {
      channel.close();
      throw failed;
    }
  }

  /**
   * What one call has brought.
   *
   * @param unread the paths that the worker could not read
   */
  public record Brought(Outcome outcome, List<String> unread) {}

  /**
   * Merges what is at and below some paths now.
   *
   * @param paths relative to the project's root
   * @return empty if the command has changed nothing there, or if its result has come meanwhile
   * @throws CommandException if the command has moved git's refs
   */
  public Optional<Brought> bring(List<String> paths) throws IOException {
    try (var _ = run.lockFiles()) {
      // Under the lock, so that a snapshot never follows a newer one, or the result.
      Progress snapshot = client.take(paths);
      if (snapshot.isGitChanged()) {
        throw new CommandException(
            "The command has changed HEAD or refs of git, so its files go to %s/ when it ends."
                .formatted(run.name()));
      }
      boolean isEmpty = snapshot.changes().outputs().isEmpty() && Files.notExists(run.undoLog());
      if (isEmpty || jobs.isOver(job)) {
        return Optional.empty();
      }
      Outcome outcome = Outcome.NONE;
      if (snapshot.isNew() || !isComplete) {
        isComplete = false;
        outcome =
            files
                .folder()
                .merge(run.name(), run.undoLog())
                .mergeEarly(
                    sent,
                    run.sent().scannedNanos(),
                    attempt,
                    snapshot,
                    client,
                    files.rules(sent, run.request().out(0)));
        isComplete =
            outcome.failures().isEmpty()
                && outcome.conflicts().stream()
                    .noneMatch(it -> it.reason() == Conflict.Reason.UNSTEADY);
      }
      return Optional.of(new Brought(outcome, snapshot.unread().stream().sorted().toList()));
    }
  }

  /** Whether a failure is worth a line. Any other says that the command cannot be reached now. */
  public static boolean isLocal(IOException failure) {
    return failure instanceof CommandException
        || failure instanceof FileSystemException
        || failure instanceof DiskException
        || failure instanceof FileChangedException;
  }

  /** Ends a download, but lets a merge finish. Any thread may call it. */
  public void disconnect() {
    channel.close();
  }

  @Override
  public void close() throws IOException {
    channel.close();
    client.close();
  }
}
