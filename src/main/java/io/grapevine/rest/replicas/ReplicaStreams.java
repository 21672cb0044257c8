package io.grapevine.rest.replicas;

import io.grapevine.coordination.OtherRequesters.Replica;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.Access;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Follows the stream of all jobs at each other replica, on behalf of one client.
 *
 * <p>Each process numbers the changes of its own jobs. A <em>position</em> is a random mark of the
 * process and such a number, as in {@code 5f0c2a1e-17}. The id of an event for a client has the
 * positions of all replicas, joined by dots, much like a vector clock. So the client can resume at
 * any replica: that one passes the id on, and each process picks its own position from it.
 *
 * <p>A connection that breaks is resumed in the same way, and the replica is missing meanwhile.
 * Whenever changes may be lost for good, the client is told to reload the list: when a replica
 * joins, has restarted or is forgotten, or when the client has fallen too far behind.
 *
 * <p>Only the thread of the request may use an instance.
 */
public final class ReplicaStreams implements AutoCloseable {
  /** The event with a job that has changed. */
  public static final String JOB = "job";

  /** The event that says that changes are lost. */
  public static final String RELOAD = "reload";

  /** The first event for a replica that has resumed without a gap. Clients do not get it. */
  public static final String RESUMED = "resumed";

  /** How often {@link #update} needs to be called. Streams for replicas have this heartbeat. */
  public static final Duration TICK = Duration.ofSeconds(1);

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);
  private static final int QUEUED_MAX = 16;
  private static final Pattern POSITION = Pattern.compile("[0-9a-f]{8}-[0-9]{1,18}");

  private final Replicas replicas;
  private final HttpServletRequest request;
  private final Runnable wakeUp;
  private final Listener listener;
  private final BlockingQueue<Upstream.Message> queue = new ArrayBlockingQueue<>(QUEUED_MAX);
  private final Map<PeerId, Link> links = new LinkedHashMap<>();

  /** The positions of the client that no replica has recognised yet; empty after the start. */
  private final Set<String> unclaimed;

  private boolean needsReload;
  private Coverage reported = Coverage.COMPLETE;
  private long nextUpdate = System.nanoTime();

  /** Gets the jobs of the other replicas. */
  @FunctionalInterface
  public interface Listener {
    /** Sends the JSON of a job to the client. {@link #positions} includes this change. */
    void changed(String job) throws IOException;
  }

  private enum State {
    /** The first connection is being opened. */
    JOINING,
    FOLLOWED,
    MISSING
  }

  private static final class Link {
    State state = State.JOINING;
    @Nullable Upstream upstream;
    @Nullable String position;
    long retryAt = System.nanoTime();

    void disconnect() {
      if (upstream != null) {
        upstream.close();
        upstream = null;
        retryAt = System.nanoTime() + RETRY_PAUSE.toNanos();
      }
      state = State.MISSING;
    }
  }

  /**
   * @param positions what the client has of other processes
   * @param needsReload whether it lacks changes of this process
   * @param wakeUp is called on other threads when there is something to {@link #relay}
   */
  public ReplicaStreams(
      Replicas replicas,
      HttpServletRequest request,
      Collection<String> positions,
      boolean needsReload,
      Runnable wakeUp,
      Listener listener) {
    this.replicas = replicas;
    this.request = request;
    this.unclaimed = new LinkedHashSet<>(Access.isForwarded(request) ? List.of() : positions);
    this.needsReload = needsReload;
    this.wakeUp = wakeUp;
    this.listener = listener;
  }

  /** The well-formed positions in the id of an event. */
  public static List<String> positionsIn(@Nullable String eventId) {
    return eventId == null
        ? List.of()
        : Arrays.stream(eventId.split("\\.", -1)).filter(ReplicaStreams::isPosition).toList();
  }

  static boolean isPosition(String text) {
    return POSITION.matcher(text).matches();
  }

  /**
   * Connects to the replicas, and waits until each has begun its stream or is missing. So a client
   * that reads the list after its first event misses no change.
   */
  public void start() throws IOException, InterruptedException {
    update();
    long end = System.nanoTime() + replicas.limit().toNanos();
    while (links.values().stream().anyMatch(link -> link.state == State.JOINING)) {
      if (!relayOne(end)) {
        links.values().stream()
            .filter(link -> link.state == State.JOINING)
            .forEach(link -> link.state = State.MISSING);
      }
    }
    needsReload |= !unclaimed.isEmpty();
    unclaimed.clear();
  }

  /** Follows the replicas that have come, and drops those that are silent or gone. */
  public void update() {
    if (Access.isForwarded(request) || System.nanoTime() - nextUpdate < 0) {
      return;
    }
    nextUpdate = System.nanoTime() + TICK.toNanos() / 2;
    Set<PeerId> forgotten = new LinkedHashSet<>(links.keySet());
    for (Replica replica : replicas.of(request)) {
      forgotten.remove(replica.peer());
      update(replica, links.computeIfAbsent(replica.peer(), _ -> new Link()));
    }
    for (PeerId peer : forgotten) {
      Optional.ofNullable(links.remove(peer)).ifPresent(Link::disconnect);
      needsReload = true;
    }
  }

  private void update(Replica replica, Link link) {
    Upstream current = link.upstream;
    if (current != null) {
      // A lost connection needs no check here: it ends the upstream, after its last events.
      if (current.isSilentFor(replicas.limit().multipliedBy(2))) {
        link.disconnect();
      }
    } else if (!replica.isConnected()) {
      link.state = State.MISSING;
    } else if (System.nanoTime() - link.retryAt >= 0) {
      String resumeAt = unclaimed.isEmpty() ? link.position : String.join(".", unclaimed);
      Upstream next = new Upstream(replicas.call(replica.peer(), request), queue, wakeUp);
      link.upstream = next;
      next.start(replicas, resumeAt);
    }
  }

  /** Passes on the jobs that have arrived. */
  public void relay() throws IOException {
    List<Upstream.Message> messages = new ArrayList<>();
    queue.drainTo(messages);
    for (Upstream.Message message : messages) {
      handle(message);
    }
  }

  /** Passes on the jobs that arrive during this time. */
  public void relayFor(Duration time) throws IOException, InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    boolean hasTime = true;
    while (hasTime) {
      hasTime = relayOne(end);
    }
  }

  /** Waits for one message; false if the time is over. */
  private boolean relayOne(long end) throws IOException, InterruptedException {
    long left = end - System.nanoTime();
    Upstream.Message message = left > 0 ? queue.poll(left, TimeUnit.NANOSECONDS) : null;
    if (message != null) {
      handle(message);
    }
    return message != null;
  }

  private void handle(Upstream.Message message) throws IOException {
    Link link = links.get(message.from().replica());
    if (link == null || link.upstream != message.from()) {
      return; // That connection was closed, and the position has not moved past this message.
    }
    if (!(message instanceof Upstream.Event event)) {
      link.disconnect();
      return;
    }
    link.state = State.FOLLOWED;
    link.position = event.position();
    switch (event.name()) {
      case RESUMED -> unclaimed.remove(event.position());
      case RELOAD -> needsReload = true;
      case JOB -> {
        // Otherwise the list will show this change, and no id may pass the gap before the reload.
        if (!needsReload) {
          listener.changed(event.data());
        }
      }
      default -> {} // An event of a newer version.
    }
  }

  /** The positions of the other replicas, for the id of the next event. */
  public List<String> positions() {
    List<String> positions = new ArrayList<>(unclaimed);
    links.values().forEach(link -> Optional.ofNullable(link.position).ifPresent(positions::add));
    return positions;
  }

  /** Whether the client must reload the list. It is true once for each gap. */
  public boolean takeReload() {
    boolean isNeeded = needsReload;
    needsReload = false;
    return isNeeded;
  }

  /** The missing replicas, if they differ from the last time. At first none is missing. */
  public Optional<Coverage> takeCoverage() {
    List<PeerId> missing =
        links.entrySet().stream()
            .filter(link -> link.getValue().state == State.MISSING)
            .map(Map.Entry::getKey)
            .toList();
    Coverage before = reported;
    reported = Coverage.without(missing, replicas.names());
    return reported.equals(before) ? Optional.empty() : Optional.of(reported);
  }

  @Override
  public void close() {
    links.values().forEach(Link::disconnect);
  }
}
