package io.grapevine.coordination.peer;

import io.grapevine.coordination.CoordinationListener;
import io.grapevine.coordination.LiveJob;
import io.grapevine.coordination.NetworkEvents;
import io.grapevine.coordination.loop.EventLoop;
import io.grapevine.coordination.loop.EventPriority;
import io.grapevine.job.Announcement;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Offer;
import io.grapevine.job.Outcome;
import io.grapevine.job.OutcomeEnvelope;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.worker.WorkerEvent;
import java.time.InstantSource;
import java.util.List;

/**
 * Passes the events of the network to the scheduler and the worker on the loop thread, and to the
 * directory and the ledger directly.
 */
final class NetworkEventDispatcher implements NetworkEvents {
  /**
   * In a network of more peers, a new one gets no immediate announcement. Otherwise many new or
   * invented peers would cause very many announcements.
   */
  private static final int GREETED_MAX = 32;

  private final EventLoop loop;
  private final SchedulerDriver scheduler;
  private final LiveJobs live;
  private final WorkerDriver worker;
  private final OutcomeLedger ledger;
  private final PeerDirectory directory;
  private final Announcer announcer;
  private final InstantSource clock;
  private final CoordinationListener listener;

  NetworkEventDispatcher(
      EventLoop loop,
      SchedulerDriver scheduler,
      LiveJobs live,
      WorkerDriver worker,
      OutcomeLedger ledger,
      PeerDirectory directory,
      Announcer announcer,
      InstantSource clock,
      CoordinationListener listener) {
    this.loop = loop;
    this.scheduler = scheduler;
    this.live = live;
    this.worker = worker;
    this.ledger = ledger;
    this.directory = directory;
    this.announcer = announcer;
    this.clock = clock;
    this.listener = listener;
  }

  @Override
  public void offerHeard(Offer offer) {
    post(EventPriority.GOSSIP, "OfferHeard", () -> worker.hear(offer));
  }

  @Override
  public boolean schedulerEvent(SchedulerEvent event) {
    EventPriority priority =
        event instanceof AttemptEvent ? EventPriority.ATTEMPTS : EventPriority.GOSSIP;
    return post(priority, event.getClass().getSimpleName(), () -> scheduler.handle(event));
  }

  @Override
  public boolean outputReceived(AttemptId attempt, LiveJob.Step.Output output)
      throws InterruptedException {
    return live.received(attempt, output, this::schedulerEvent);
  }

  @Override
  public boolean workerEvent(WorkerEvent event) {
    return post(
        EventPriority.ATTEMPTS, event.getClass().getSimpleName(), () -> worker.handle(event));
  }

  @Override
  public void outcomesHeard(OutcomeEnvelope envelope) {
    ledger.append(envelope, clock.instant());
  }

  /** Notifies the listener of new outcomes. */
  void appended(List<LedgerEntry> entries) {
    post(
        EventPriority.GOSSIP,
        "OutcomesHeard",
        () -> entries.forEach(entry -> outcomeHeard(entry.outcome())));
  }

  private void outcomeHeard(Outcome outcome) {
    worker.hear(outcome);
    listener.outcomeHeard(outcome);
  }

  @Override
  public void announcementHeard(Announcement announcement) {
    if (directory.heard(announcement, clock.instant()) && directory.size() <= GREETED_MAX) {
      listener.peerJoined(announcement);
      post(EventPriority.GOSSIP, "PeerJoined", () -> announcer.peerJoined(clock.instant()));
    }
  }

  @Override
  public void connectionChanged(PeerId peer, boolean isConnected) {
    if (isConnected) {
      directory.connected(peer);
    } else {
      directory.disconnected(peer, clock.instant());
      schedulerEvent(new SchedulerEvent.Disconnected(peer));
    }
  }

  private boolean post(EventPriority priority, String kind, Runnable entry) {
    boolean taken = loop.post(priority, entry);
    if (!taken) {
      listener.eventDropped(kind);
    }
    return taken;
  }
}
