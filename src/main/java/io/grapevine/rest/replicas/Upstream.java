package io.grapevine.rest.replicas;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.JsonText;
import io.grapevine.libp2p.peer.PeerId;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;

/**
 * One connection to the stream of all jobs at a replica. A virtual thread checks the events and
 * puts them into a bounded queue. While that is full the thread does not read, so a slow client
 * slows the replica's stream and costs no further memory.
 */
final class Upstream implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

  /** Far more than the JSON of a job in a list has. */
  static final int LINE_BYTES_MAX = 256 << 10;

  private final Replicas.Call call;
  private final BlockingQueue<Message> queue;
  private final Runnable wakeUp;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  /** Whether the reader waits for the replica, and not for room in the queue. */
  private volatile boolean isReading = true;

  private volatile long heardAt = System.nanoTime();

  /** What a connection reports, in order. */
  sealed interface Message {
    Upstream from();
  }

  /**
   * An event of the replica.
   *
   * @param position its id
   * @param data one line of well-formed JSON
   */
  record Event(Upstream from, String position, String name, String data) implements Message {}

  /** The connection has failed or ended. */
  record End(Upstream from) implements Message {}

  /**
   * @param wakeUp is called after each message
   */
  Upstream(Replicas.Call call, BlockingQueue<Message> queue, Runnable wakeUp) {
    this.call = call;
    this.queue = queue;
    this.wakeUp = wakeUp;
  }

  /**
   * @param lastEventId where to resume; null to begin anew
   */
  void start(Replicas replicas, @Nullable String lastEventId) {
    Thread.ofVirtual().name("grapevine-replica-events").start(() -> run(replicas, lastEventId));
  }

  PeerId replica() {
    return call.replica();
  }

  /** Whether the replica has sent nothing, not even a heartbeat, for so long. */
  boolean isSilentFor(Duration time) {
    return isReading && System.nanoTime() - heardAt > time.toNanos();
  }

  private void run(Replicas replicas, @Nullable String lastEventId) {
    Map<String, String> headers = new HashMap<>();
    headers.put(HttpHeaders.ACCEPT, MediaType.TEXT_EVENT_STREAM_VALUE);
    if (lastEventId != null) {
      headers.put("Last-Event-ID", lastEventId);
    }
    try {
      try (PeerHttp.Response response = replicas.send(call, headers)) {
        var _ = closed.thenRun(response.end());
        InputStream body = new BufferedInputStream(response.body());
        while (!closed.isDone()) {
          Event event = next(body);
          isReading = false;
          report(event);
          heardAt = System.nanoTime();
          isReading = true;
        }
      } catch (IOException | RuntimeException ended) {
        LOG.debug("The stream of replica {} has ended", replica(), ended);
      }
      report(new End(this));
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for room. Closing does not interrupt this thread, which could break a shared socket. */
  private void report(Message message) throws InterruptedException {
    while (!closed.isDone()) {
      if (queue.offer(message, 1, TimeUnit.SECONDS)) {
        wakeUp.run();
        return;
      }
    }
  }

  /** Reads the next event, in the one form that peers write: id, name, and one line of data. */
  private Event next(InputStream body) throws IOException {
    String line = line(body);
    while (line.isEmpty() || line.startsWith(":")) {
      line = line(body);
    }
    String position = value("id: ", line);
    String name = value("event: ", line(body));
    String data = value("data: ", line(body));
    ReplicaAnswer.require(ReplicaStreams.isPosition(position), "an event has a malformed id");
    ReplicaAnswer.require(
        data.startsWith("{") && data.indexOf('\r') < 0 && JsonText.isValue(data.getBytes(UTF_8)),
        "an event has malformed data");
    return new Event(this, position, name, data);
  }

  private static String value(String field, String line) {
    ReplicaAnswer.require(line.startsWith(field), "an event lacks a field");
    return line.substring(field.length());
  }

  private String line(InputStream body) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = body.read(); next != '\n'; next = body.read()) {
      if (next < 0) {
        throw new EOFException("the replica has ended the stream");
      }
      ReplicaAnswer.require(line.size() < LINE_BYTES_MAX, "an event is too large");
      line.write(next);
    }
    heardAt = System.nanoTime();
    return line.toString(UTF_8);
  }

  @Override
  public void close() {
    closed.complete(null);
  }
}
