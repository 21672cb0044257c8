package io.grapevine.network;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells the instances of an application from its remote workers. An instance has a current lease in
 * the store, and every other peer is a guest. A guest gets only the listed work types. Its offers,
 * awards, outcomes and HTTP calls are ignored.
 *
 * <p>No question waits for the store, which is read once a second. During an outage the last answer
 * holds. Safe for use by many threads.
 */
public final class Guests implements AutoCloseable {
  /** For a network in which all peers are equal. */
  public static final Guests NONE = new Guests(Set.of(), null);

  private final Set<WorkType> types;
  private final @Nullable PeriodicTask poll;
  private volatile Set<PeerId> instances = Set.of();

  /**
   * @param store reads the instances, this one included; null if there are no guests
   */
  public Guests(Set<WorkType> types, @Nullable Supplier<List<PeerId>> store) {
    this.types = Set.copyOf(types);
    if (store == null) {
      poll = null;
    } else {
      instances = Set.copyOf(store.get());
      poll =
          PeriodicTask.every(
              Duration.ofSeconds(1),
              "grapevine-instances",
              () -> instances = Set.copyOf(store.get()));
      poll.start();
    }
  }

  public boolean mayDo(PeerId worker, WorkType type) {
    return types.contains(type) || !isGuest(worker);
  }

  public boolean isGuest(PeerId peer) {
    return poll != null && !instances.contains(peer);
  }

  /** Reads the store now, since a peer that has just connected may be a new instance. */
  void connected() {
    Optional.ofNullable(poll).ifPresent(PeriodicTask::wake);
  }

  @Override
  public void close() {
    Optional.ofNullable(poll).ifPresent(PeriodicTask::close);
  }
}
