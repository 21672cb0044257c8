package io.grapevine.network;

import io.grapevine.coordination.NetworkEvents;
import io.grapevine.job.AttemptId;
import io.grapevine.job.LogPiece;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.worker.WorkerEvent;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Keeps the events that the network reports. */
final class RecordedEvents implements NetworkEvents {
  final BlockingQueue<SchedulerEvent> schedulerEvents = new LinkedBlockingQueue<>();
  final BlockingQueue<WorkerEvent> workerEvents = new LinkedBlockingQueue<>();

  final BlockingQueue<PeerId> connected = new LinkedBlockingQueue<>();
  final BlockingQueue<PeerId> disconnected = new LinkedBlockingQueue<>();

  final BlockingQueue<Object> gossip = new LinkedBlockingQueue<>();
  final BlockingQueue<LogPiece> logs = new LinkedBlockingQueue<>();

  volatile boolean areFilesLost;

  /** Whether the events of the scheduler that may be dropped are dropped. */
  volatile boolean isOverloaded;

  /** Called on the stream's thread before an event of the scheduler is kept. */
  volatile Runnable onSchedulerEvent = () -> {};

  /** The next event, which has to be one of an attempt. */
  AttemptEvent nextOfAttempt() throws InterruptedException {
    return (AttemptEvent) next(schedulerEvents);
  }

  WorkerEvent nextOfWorker() throws InterruptedException {
    return next(workerEvents);
  }

  private static <T> T next(BlockingQueue<T> events) throws InterruptedException {
    T event = events.poll(10, TimeUnit.SECONDS);
    if (event == null) {
      throw new AssertionError("no event came in time");
    }
    return event;
  }

  @Override
  public boolean schedulerEvent(SchedulerEvent event) {
    onSchedulerEvent.run();
    return !isOverloaded && schedulerEvents.add(event);
  }

  @Override
  public void localAttemptEvent(AttemptEvent event) {
    schedulerEvents.add(event);
  }

  @Override
  public boolean hasLostFile(Digest digest, long size) {
    return areFilesLost;
  }

  @Override
  public boolean awaits(AttemptId attempt, PeerId worker) {
    return true;
  }

  @Override
  public boolean workerEvent(WorkerEvent event) {
    // Whether a lease is renewed depends on the speed of the machine.
    return event instanceof WorkerEvent.PayloadArriving || workerEvents.add(event);
  }

  @Override
  public void offerHeard(Offer offer) {
    gossip.add(offer);
  }

  @Override
  public void outcomesHeard(OutcomeEnvelope outcomes) {
    gossip.add(outcomes);
  }

  @Override
  public void announcementHeard(Announcement announcement) {
    gossip.add(announcement);
  }

  @Override
  public void connectionChanged(PeerId peer, boolean isConnected) {
    (isConnected ? connected : disconnected).add(peer);
  }

  @Override
  public void logReceived(AttemptId attempt, LogPiece piece) {
    logs.add(piece);
  }
}
