package io.grapevine.cli.map;

import io.grapevine.cli.common.CallBackoff;
import io.grapevine.cli.common.CallException;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.ProgressBar;
import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import io.grapevine.cli.map.MapRun.FileFailedException;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import tools.jackson.databind.JsonNode;

/**
 * The job API calls of the {@code map} command. They are retried while the peer is restarting or
 * lacks disk space or queue capacity.
 */
final class MapJobs {
  /** How long the peer may be unreachable before the command fails. */
  static final Duration MAX_OUTAGE = Duration.ofMinutes(10);

  /**
   * How long to retry a rejected upload once all of this command's jobs have been released, which
   * means that the command cannot free any more space on the peer.
   */
  private static final Duration MAX_STALL = Duration.ofMinutes(1);

  /** Minimum number of upload attempts per file, since an outage may have caused the failures. */
  private static final int MIN_TRIES = 3;

  /**
   * Limit on the total size of concurrent uploads. Small files are uploaded in parallel to hide
   * latency. A large file is uploaded alone, so that several partial uploads cannot fill the peer's
   * disk before any of them completes.
   */
  private static final int MEGABYTES_AT_ONCE = 16;

  // Together with the poller, these limits allow at most 14 concurrent requests.
  private static final int UPLOADS_AT_ONCE = 4;
  static final int DOWNLOADS_AT_ONCE = 5;
  private static final int RELEASES_AND_CANCELS_AT_ONCE = 4;

  private final Terminal terminal;
  private final PeerClient peer;
  private final MapTemplate template;
  private final MapProgress progress;
  private final Semaphore uploads = new Semaphore(MEGABYTES_AT_ONCE, true);

  private final Semaphore changes = new Semaphore(RELEASES_AND_CANCELS_AT_ONCE, true);

  /** The ids of the jobs that are still pending or have not been released yet. */
  private final Set<String> open = ConcurrentHashMap.newKeySet();

  private volatile long lastReleaseAt = System.nanoTime();

  MapJobs(Terminal terminal, PeerClient peer, MapTemplate template, MapProgress progress) {
    this.terminal = terminal.withoutProgress();
    this.peer = peer;
    this.template = template;
    this.progress = progress;
  }

  /** Submits a file, retrying until the peer has capacity for it, and returns the job id. */
  String submit(MapInput input, Digest digest, String key)
      throws IOException, InterruptedException {
    // Count each file as at least a quarter of the size limit, which also caps the number of
    // concurrent uploads.
    int megabytes =
        Math.clamp(input.size() >> 20, MEGABYTES_AT_ONCE / UPLOADS_AT_ONCE, MEGABYTES_AT_ONCE);
    uploads.acquire(megabytes);
    try {
      for (int tries = 1; ; tries++) {
        try {
          String id = send(input, digest, key);
          open.add(id);
          return id;
        } catch (CallException refused) {
          throwUnlessRetryable(refused, tries);
          CallBackoff.sleep(tries);
        }
      }
    } finally {
      uploads.release(megabytes);
    }
  }

  private String send(MapInput input, Digest digest, String key) throws IOException {
    Map<Path, Digest> digests = new HashMap<>(template.digests());
    digests.put(input.file(), digest);
    var upload = new Upload(terminal, peer, new ProgressBar(terminal, "Uploading"), digests);
    var payload =
        template.fields().isEmpty()
            ? upload.file(input.file(), true)
            : upload.of(template.fieldsFor(input.file()));
    String path = "/queues/" + template.type() + "/jobs?" + PeerClient.query(template.options());
    return peer.call(path, payload.with("Idempotency-Key", key)).path("id").asString("");
  }

  /** Throws unless a retry of the rejected submission may succeed. */
  private void throwUnlessRetryable(CallException refused, int tries) throws IOException {
    if (!refused.isTemporary() && !refused.is("unknown-file")) {
      throw refused;
    }
    // Wait out a possible outage by blocking until the peer responds. If the peer was up all along,
    // the failure was a rejection of the file, even if it looked like a closed connection.
    var _ = call("/queues/" + template.type(), Request.GET);
    if (tries >= MIN_TRIES && open.isEmpty()) {
      progress.noteOnce(
          "The next file is waiting for capacity on the peer. " + refused.getMessage());
    }
    boolean isStuck =
        tries >= MIN_TRIES
            && open.isEmpty()
            && System.nanoTime() - lastReleaseAt > MAX_STALL.toNanos();
    if (isStuck) {
      throw new FileFailedException(
          refused.status() == 0
              ? "The upload was interrupted repeatedly. Check the peer's free disk space, and the"
                  + " limits of any proxy."
              : refused.getMessage());
    }
  }

  /**
   * Records that a job, possibly from an earlier run, has yet to be {@linkplain #release released}.
   */
  void markOpen(String id) {
    open.add(id);
  }

  void cancel(String id) throws IOException {
    change(id, "cancel");
  }

  void release(String id) throws IOException {
    change(id, "release");
    lastReleaseAt = System.nanoTime();
    open.remove(id);
  }

  /**
   * Applies an action to a job, ignoring permanent errors such as a deleted job or a wrong state.
   */
  private void change(String id, String action) throws IOException {
    changes.acquireUninterruptibly();
    try {
      var _ = call("/jobs/" + id + "/" + action, Request.of("POST"));
    } catch (CallException refused) {
      if (refused.isTemporary()) {
        throw refused;
      }
    } finally {
      changes.release();
    }
  }

  JsonNode call(String path, Request request) throws IOException {
    for (var backoff = new CallBackoff(MAX_OUTAGE); ; ) {
      try {
        return peer.call(path, request);
      } catch (CallException failed) {
        backoff.sleepOrRethrow(failed);
        progress.noteOnce("The peer is unreachable or busy. Retrying for up to ten minutes.");
      }
    }
  }
}
