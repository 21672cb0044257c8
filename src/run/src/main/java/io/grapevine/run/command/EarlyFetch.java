package io.grapevine.run.command;

import io.grapevine.cli.client.ChannelClient;
import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.Conflict;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.SnapshotClient;
import io.grapevine.run.folder.SnapshotClient.Progress;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Brings files of one attempt into the project while its command runs: once for {@code fetch}, and
 * again and again for {@code --live}. For one thread, except for {@link #disconnect}.
 */
final class EarlyFetch implements Closeable {
  private final RunRecord run;
  private final String job;
  private final JobChannel channel;
  private final RunFiles files;
  private final Folder folder;
  private final Tree sent;
  private final long sentNanos;
  private final int attempt;
  private final SnapshotClient client;
  private boolean isComplete;

  private EarlyFetch(
      RunFiles files, RunRecord run, String job, JobChannel channel, TransferProgress progress)
      throws IOException {
    this.files = files;
    this.run = run;
    this.job = job;
    this.channel = channel;
    folder = files.folder();
    sent = run.sentTree();
    sentNanos = run.sentNanos();
    attempt = new DataInputStream(channel.input()).readInt();
    client =
        new SnapshotClient(
            channel.input(), channel.output(), run.project.root(), run.file(""), progress);
  }

  /** Connects to the attempt that runs now. It throws as {@link ChannelClient#open} does. */
  static EarlyFetch open(
      Terminal terminal, PeerClient peer, RunRecord run, String job, TransferProgress progress)
      throws IOException {
    JobChannel channel = new ChannelClient(peer).open(job, SnapshotClient.CHANNEL);
    try {
      return new EarlyFetch(new RunFiles(terminal, peer, run), run, job, channel, progress);
    } catch (IOException | RuntimeException failed) {
      channel.close();
      throw failed;
    }
  }

  int attempt() {
    return attempt;
  }

  /**
   * What one call has brought.
   *
   * @param unread the paths that the worker could not read
   */
  record Brought(Outcome outcome, List<String> unread) {}

  /**
   * Merges what is at and below some paths now.
   *
   * @param paths relative to the project's root
   * @return empty if the command has changed nothing there, or if its result has come meanwhile
   * @throws CommandException if the command has moved git's refs
   */
  Optional<Brought> bring(List<String> paths) throws IOException {
    MergeLock lock = new MergeLock(run);
    try (var _ = lock.acquire()) {
      // Under the lock, so that an older snapshot never follows a newer one of another process.
      Progress snapshot = client.take(paths);
      if (snapshot.isGitChanged()) {
        throw new CommandException(
            "The command has changed HEAD or refs of git, so its files go to %s/ when it ends."
                .formatted(run.name()));
      }
      boolean isEmpty = snapshot.changes().outputs().isEmpty() && !lock.hasBegun(job);
      if (isEmpty || !lock.beginEarly(job)) {
        return Optional.empty();
      }
      Outcome outcome = Outcome.NONE;
      if (snapshot.isNew() || !isComplete) {
        isComplete = false;
        outcome =
            folder
                .merge(run.name(), run.undoLog())
                .mergeEarly(sent, sentNanos, attempt, snapshot, client, files.rules(sent));
        isComplete =
            outcome.failures().isEmpty()
                && outcome.conflicts().stream()
                    .noneMatch(it -> it.reason() == Conflict.Reason.UNSTEADY);
      }
      return Optional.of(new Brought(outcome, snapshot.unread().stream().sorted().toList()));
    }
  }

  /** Ends a download, but lets a merge finish. Any thread may call it. */
  void disconnect() {
    channel.close();
  }

  @Override
  public void close() throws IOException {
    channel.close();
    client.close();
  }
}
