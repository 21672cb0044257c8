package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Watch;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.data.LineSeparators;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.HeldConnections;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.model.JobEventView;
import io.grapevine.rest.model.JobTimeline;
import io.grapevine.rest.problem.Links;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpMethod;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Sends server-sent events (WHATWG HTML section 9.2). Each stream runs on its request's thread.
 *
 * <p>A stream has no event queue. A change only wakes the stream, which then reads the events that
 * follow the last one it sent. A slow client therefore needs no extra memory. If the wake-up
 * arrives before the event is readable, the event is sent at the next heartbeat.
 */
@Component
final class EventStreams implements SmartLifecycle {

  /** The delay after sending changes, which coalesces several changes of a job into one event. */
  private static final Duration COALESCING = Duration.ofMillis(100);

  private final CoordinationService service;
  private final JobReader store;
  private final PeerNames names;
  private final ChangeRenderer renderer;
  private final HeldConnections connections;
  private final JobChanges changes;
  private final JsonMapper json;
  private final Semaphore permits;
  private final int streamsPerClient;

  /** The number of open streams per client. */
  private final Map<String, Integer> clients = new ConcurrentHashMap<>();

  private final Set<Stream> open = ConcurrentHashMap.newKeySet();
  private volatile boolean isRunning;

  /** The interval at which an idle stream writes, to detect a lost client. Tests shorten it. */
  volatile Duration heartbeat = Duration.ofSeconds(15);

  EventStreams(
      CoordinationService service,
      JobReader store,
      PeerNames names,
      JobViews views,
      JobChanges changes,
      JsonMapper json,
      HeldConnections connections,
      RestProperties properties) {
    this.service = service;
    this.store = store;
    this.names = names;
    this.renderer = new ChangeRenderer(store, views, json);
    this.connections = connections;
    this.changes = changes;
    this.json = json;
    this.permits = new Semaphore(properties.maxEventStreams());
    this.streamsPerClient = Math.max(2, properties.maxEventStreams() / 4);
  }

  /**
   * Streams a job's events after the given one, until the job finishes or the client disconnects.
   *
   * @param sent the sequence number of the last event that the client has received
   * @throws ProblemException if too many streams are open
   */
  void sendHistory(
      JobId job, int sent, HttpMethod method, ApiClient client, HttpServletResponse response) {
    admit(
        method,
        client,
        new History(job, sent),
        stream -> service.watch(job, _ -> stream.wakeUp()),
        response);
  }

  /**
   * Sends an event whenever a job in this peer's store changes, until the client disconnects.
   *
   * @param wanted the conditions that a job must meet to be sent
   * @param lastEventId the id of the last event that the client has received, or null
   * @throws ProblemException if too many streams are open
   */
  void sendChanges(
      JobQuery wanted,
      @Nullable String lastEventId,
      HttpMethod method,
      ApiClient client,
      HttpServletResponse response) {
    admit(
        method,
        client,
        new Changes(wanted, changes.changeOf(lastEventId)),
        stream -> changes.listen(stream::wakeUp),
        response);
  }

  private void admit(
      HttpMethod method,
      ApiClient client,
      Stream stream,
      Function<Stream, Watch> watching,
      HttpServletResponse response) {
    if (method.equals(HttpMethod.HEAD)) {
      // A HEAD response has no body, so a stream would never notice that the client has
      // disconnected.
      setHeaders(response);
      return;
    }
    try (Watch _ = reserve(client)) {
      run(stream, watching, response);
    }
  }

  /**
   * Counts a stream against the per-peer and per-client limits, and among the {@link
   * HeldConnections}, until the returned handle is closed.
   *
   * @throws ProblemException if too many streams are open
   */
  Watch reserve(ApiClient client) {
    if (!permits.tryAcquire()) {
      throw tooMany("This peer");
    }
    String subscriber = client.subscriber();
    Watch permit =
        () -> {
          clients.computeIfPresent(subscriber, (_, count) -> count == 1 ? null : count - 1);
          permits.release();
        };
    if (clients.merge(subscriber, 1, Integer::sum) > streamsPerClient) {
      permit.close();
      throw tooMany("This client");
    }
    Watch held = connections.tryHold(client).orElse(null);
    if (held == null) {
      permit.close();
      throw tooMany("This client");
    }
    return () -> {
      held.close();
      permit.close();
    };
  }

  private static ProblemException tooMany(String holder) {
    return ProblemException.temporary(
        ProblemType.TOO_MANY_STREAMS,
        holder + " has too many open event streams. Close one, or request JSON instead.");
  }

  private void run(Stream stream, Function<Stream, Watch> watching, HttpServletResponse response) {
    open.add(stream);
    try (Watch _ = watching.apply(stream)) {
      stream.run(response);
    } catch (IOException clientGone) {
      // The client has disconnected, which is a normal end of a stream.
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    } finally {
      open.remove(stream);
    }
  }

  private static void setHeaders(HttpServletResponse response) {
    response.setContentType(MediaType.TEXT_EVENT_STREAM_VALUE);
    response.setCharacterEncoding(UTF_8);
    ResponseHeaders.disableBuffering(response);
  }

  int openCount() {
    return open.size();
  }

  /**
   * Closes all streams at the start of shutdown, so that their clients can reconnect to another
   * peer promptly.
   */
  @EventListener(ContextClosedEvent.class)
  void close() {
    open.forEach(Stream::close);
  }

  @Override
  public void start() {
    isRunning = true;
  }

  /** Closes the streams that were opened while this peer was draining its jobs. */
  @Override
  public void stop() {
    isRunning = false;
    close();
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  /** Stops after the peer has drained, and before the web server waits for open requests. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }

  /** The event stream of one job's history. */
  private final class History extends Stream {
    private final JobId job;
    private int sent;

    History(JobId job, int sent) {
      this.job = job;
      this.sent = sent;
    }

    @Override
    boolean sendNewEvents(OutputStream out) throws IOException {
      List<JobEvent> history = store.history(job);
      for (JobEventView event : JobTimeline.of(history, names)) {
        if (event.sequence() > sent) {
          sent = event.sequence();
          write(out, Integer.toString(sent), event.kind().name(), json.writeValueAsString(event));
        }
      }
      return history.isEmpty() || history.getLast() instanceof JobEvent.Concluded;
    }
  }

  /** The stream of all job changes. A client that has missed changes is told to reload its list. */
  private final class Changes extends Stream {
    private final JobQuery wanted;
    private final String prefix = Links.to("");

    /**
     * The number of the last change sent to the client; negative if the client has received none
     * from this process.
     */
    private long sent;

    Changes(JobQuery wanted, long sent) {
      this.wanted = wanted;
      this.sent = sent;
    }

    @Override
    boolean sendNewEvents(OutputStream out) throws IOException, InterruptedException {
      Map<JobId, Long> changed = sent < 0 ? null : changes.after(sent);
      if (changed == null) {
        sent = changes.count();
        write(out, changes.eventId(sent), "reload", "{}");
      } else if (!changed.isEmpty()) {
        for (Map.Entry<JobId, Long> change : changed.entrySet()) {
          sent = change.getValue();
          Optional<String> job = renderer.render(sent, change.getKey(), wanted, prefix);
          if (job.isPresent()) {
            write(out, changes.eventId(sent), "job", job.get());
          }
        }
        out.flush();
        Thread.sleep(COALESCING);
      }
      return false;
    }
  }

  private abstract class Stream {

    private final Semaphore wakeUps = new Semaphore(0);
    private volatile boolean closed;
    private long writtenAt = System.nanoTime();

    /**
     * Sends the events that the client has not received yet. Returns true if the stream is
     * complete.
     */
    abstract boolean sendNewEvents(OutputStream out) throws IOException, InterruptedException;

    void wakeUp() {
      if (wakeUps.availablePermits() == 0) {
        wakeUps.release();
      }
    }

    void close() {
      closed = true;
      wakeUp();
    }

    void run(HttpServletResponse response) throws IOException, InterruptedException {
      setHeaders(response);
      OutputStream out = response.getOutputStream();
      long heartbeatNanos = heartbeat.toNanos();
      // Once the stream is closed, one more iteration sends the remaining events.
      boolean isLast = !isRunning;
      while (!sendNewEvents(out) && !isLast) {
        if (System.nanoTime() - writtenAt >= heartbeatNanos) {
          write(out, ":\n\n");
        }
        out.flush();
        boolean _ = wakeUps.tryAcquire(heartbeatNanos, TimeUnit.NANOSECONDS);
        isLast = closed;
      }
      out.flush();
    }

    void write(OutputStream out, String id, String name, String data) throws IOException {
      write(out, "id: %s\nevent: %s\ndata: %s\n\n".formatted(id, name, data));
    }

    private void write(OutputStream out, String text) throws IOException {
      out.write(LineSeparators.escape(text.getBytes(UTF_8)));
      writtenAt = System.nanoTime();
    }
  }
}
