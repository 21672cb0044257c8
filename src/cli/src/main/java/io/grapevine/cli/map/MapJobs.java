package io.grapevine.cli.map;

import io.grapevine.cli.common.CallException;
import io.grapevine.cli.common.Patience;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.ProgressBar;
import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import io.grapevine.cli.map.MapRun.FileFailedException;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.UnaryOperator;
import tools.jackson.databind.JsonNode;

/** The calls of a {@code map} about its jobs. They wait for room, and for a peer that restarts. */
final class MapJobs {
  /** For so long the peer may be away before the command ends. */
  static final Duration MAX_OUTAGE = Duration.ofMinutes(10);

  /** For so long a file waits for room when no job of this command is left to free any. */
  private static final Duration MAX_STANDSTILL = Duration.ofMinutes(1);

  /** A file is sent at least so often, since the standstill may have been an outage. */
  private static final int MIN_TRIES = 3;

  /**
   * Small files are sent side by side, which hides the round trips. A large one is sent alone, so
   * that several cannot use up the room before any is whole.
   */
  private static final int MEGABYTES_AT_ONCE = 16;

  // With the poller, these limits make at most 14 calls at once.
  private static final int UPLOADS_AT_ONCE = 4;
  static final int DOWNLOADS_AT_ONCE = 5;
  private static final int RELEASES_AND_CANCELS_AT_ONCE = 4;

  private final Terminal terminal;
  private final PeerClient peer;
  private final MapTemplate template;
  private final MapProgress progress;
  private final Semaphore uploads = new Semaphore(MEGABYTES_AT_ONCE, true);

  private final Semaphore changes = new Semaphore(RELEASES_AND_CANCELS_AT_ONCE, true);

  /** The ids of the jobs that are awaited or not yet released. */
  private final Set<String> open = ConcurrentHashMap.newKeySet();

  private volatile long lastReleaseAt = System.nanoTime();

  MapJobs(Terminal terminal, PeerClient peer, MapTemplate template, MapProgress progress) {
    this.terminal = terminal.withoutProgress();
    this.peer = peer;
    this.template = template;
    this.progress = progress;
  }

  /** Submits a file as soon as the peer has room for it, and returns the id of its job. */
  String submit(MapInput input, Digest digest, String key)
      throws IOException, InterruptedException {
    // A small file counts as a quarter of the limit, which bounds the number of uploads.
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
          requireHope(refused, tries);
          Patience.pause(tries);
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
    // The peer can then refuse a large file before it is sent.
    boolean isLarge = (input.size() >> 20) >= MEGABYTES_AT_ONCE;
    String path = "/queues/" + template.type() + "/jobs?" + PeerClient.query(template.options());
    return peer.call(
            path, it -> payload.apply(it).header("Idempotency-Key", key).expectContinue(isLarge))
        .path("id")
        .asString("");
  }

  /** Throws unless a later submission of the same file may be accepted. */
  private void requireHope(CallException refused, int tries) throws IOException {
    if (!refused.isTemporary() && !refused.is("unknown-file")) {
      throw refused;
    }
    // This waits out an outage. A peer that answers here has refused the file, even if it has only
    // closed the connection.
    var _ = call("/queues/" + template.type(), UnaryOperator.identity());
    if (tries >= MIN_TRIES && open.isEmpty()) {
      progress.noteOnce("The next file waits for room. " + refused.getMessage());
    }
    boolean isStuck =
        tries >= MIN_TRIES
            && open.isEmpty()
            && System.nanoTime() - lastReleaseAt > MAX_STANDSTILL.toNanos();
    if (isStuck) {
      throw new FileFailedException(
          refused.status() == 0
              ? "Its upload keeps breaking off. Check the peer's free disk space, and the limits of"
                  + " any proxy."
              : refused.getMessage());
    }
  }

  /** Notes that a job, perhaps of an earlier run, will be {@linkplain #release released}. */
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

  /** It does no harm if the job is gone, or is not in the state for this action. */
  private void change(String id, String action) throws IOException {
    changes.acquireUninterruptibly();
    try {
      var _ =
          call("/jobs/" + id + "/" + action, it -> it.POST(HttpRequest.BodyPublishers.noBody()));
    } catch (CallException refused) {
      if (refused.isTemporary()) {
        throw refused;
      }
    } finally {
      changes.release();
    }
  }

  JsonNode call(String path, UnaryOperator<HttpRequest.Builder> details) throws IOException {
    for (var patience = new Patience(MAX_OUTAGE); ; ) {
      try {
        return peer.call(path, details);
      } catch (CallException failed) {
        patience.pauseAfter(failed);
        progress.noteOnce("The peer is away or busy. This command waits for up to ten minutes.");
      }
    }
  }
}
