package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobNetwork;
import io.grapevine.coordination.NetworkEvents;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Writes down what a peer sends, and lets a test tell the peer what it hears. */
final class FakeNetwork implements JobNetwork {
  private final PeerId self;
  private final List<Object> sent = new CopyOnWriteArrayList<>();
  private volatile @Nullable NetworkEvents events;
  private volatile Consumer<Object> onSend = sending -> {};

  /** Called at the start, when the loop of the peer does not run yet. */
  volatile Consumer<NetworkEvents> onStart = _ -> {};

  record Closed() {}

  FakeNetwork() {
    this(CoordinationSamples.SELF);
  }

  FakeNetwork(PeerId self) {
    this.self = self;
  }

  /** Called with everything that is sent, on the sender's thread; may throw. */
  void onSend(Consumer<Object> hook) {
    onSend = hook;
  }

  NetworkEvents events() {
    NetworkEvents started = events;
    if (started == null) {
      throw new IllegalStateException("the peer has not started its network");
    }
    return started;
  }

  /** Waits for something that the peer sends. */
  <T> T sent(Class<T> kind, Predicate<T> which) {
    return Awaitility.await()
        .alias(kind.getSimpleName())
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(2))
        .until(
            () -> sent.stream().filter(kind::isInstance).map(kind::cast).filter(which).toList(),
            found -> !found.isEmpty())
        .getFirst();
  }

  <T> T sent(Class<T> kind) {
    return sent(kind, any -> true);
  }

  List<Object> all() {
    return List.copyOf(sent);
  }

  private void record(Object sending) {
    onSend.accept(sending);
    sent.add(sending);
  }

  @Override
  public PeerId self() {
    return self;
  }

  @Override
  public void start(Set<WorkType> workTypes, NetworkEvents listener) {
    events = listener;
    onStart.accept(listener);
  }

  @Override
  public void send(SchedulerEffect.ToNetwork effect) {
    switch (effect) {
      case SchedulerEffect.PublishOffer(var offer) -> record(offer);
      case SchedulerEffect.Publish(var outcome) -> {
        record(outcome);
        events().outcomesHeard(CoordinationSamples.signed(outcome));
      }
      default -> record(effect);
    }
  }

  @Override
  public void send(WorkerEffect.ToRequester effect) {
    switch (effect) {
      case WorkerEffect.SendBid(var _, var bid) -> record(bid);
      case WorkerEffect.SendRefusal(var _, var refusal) -> record(refusal);
      case WorkerEffect.SendHeartbeat _,
          WorkerEffect.CheckAttempt _,
          WorkerEffect.AnnounceStop _ -> {}
      default -> record(effect);
    }
  }

  /** The peer's timer may fire after the close, and a real network sends nothing then either. */
  @Override
  public synchronized void announce(Announcement announcement) {
    if (!sent.contains(new Closed())) {
      record(announcement);
    }
  }

  @Override
  public NetworkSnapshot view() {
    return new NetworkSnapshot(self(), List.of(), List.of(), List.of(), Map.of());
  }

  @Override
  public synchronized void close() {
    record(new Closed());
  }

  @Override
  public void log(Assignment assignment, String text) {}
}
