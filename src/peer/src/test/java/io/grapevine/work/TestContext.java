package io.grapevine.work;

import io.grapevine.files.FileFolder;
import io.grapevine.files.Workspace;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.PeerSettings;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A run without a runner, for tests of handlers. */
public record TestContext(
    Content payload,
    Duration timeLeft,
    ByteArrayOutputStream written,
    StringWriter logged,
    FileFolder files,
    Workspace workspace)
    implements WorkContext {

  /** With a folder of its own. */
  public TestContext(
      Content payload, Duration timeLeft, ByteArrayOutputStream written, StringWriter logged) {
    this(payload, timeLeft, written, logged, PeerSettings.folder());
  }

  /** With a workspace in this folder. */
  public TestContext(
      Content payload,
      Duration timeLeft,
      ByteArrayOutputStream written,
      StringWriter logged,
      FileFolder files) {
    this(
        payload,
        timeLeft,
        written,
        logged,
        files,
        new Workspace(files.of(Runs.assignment(3).attempt().job())));
  }

  /** With an empty log. */
  public TestContext(Content payload, Duration timeLeft, ByteArrayOutputStream written) {
    this(payload, timeLeft, written, new StringWriter());
  }

  /** Without output yet. */
  public TestContext(Content payload, Duration timeLeft) {
    this(payload, timeLeft, new ByteArrayOutputStream());
  }

  /** A run with a minute of time. */
  public static TestContext of(String json) {
    return new TestContext(Runs.json(json), Duration.ofMinutes(1));
  }

  @Override
  public AttemptId attempt() {
    return Runs.assignment(3).attempt();
  }

  @Override
  public PeerId requester() {
    return Runs.assignment(3).requester();
  }

  @Override
  public OutputStream output(String mediaType) {
    return written;
  }

  @Override
  public FileFolder.Scope blobs() {
    return files.of(attempt().job());
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void progress(int percent, @Nullable String message) {
    // Nobody listens.
  }

  @Override
  public void log(@Nullable String text) {
    logged.write(Objects.requireNonNull(text));
  }
}
