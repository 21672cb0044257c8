package io.grapevine.simulation;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason;
import io.grapevine.job.message.Offer;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.core.Scheduler;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The production scheduler of one peer, on a simulated store and network. */
final class SimulatedRequester {
  private static final double GOSSIP_NEVER_ANSWERS = 0.01;

  private final SimulatedPeer peer;
  private final World world;
  private final Network network;
  private final Safety safety;
  private final SimulatedStore store;
  private final SchedulerConfig config;
  private final Map<AttemptId, WorkStream> streams = new LinkedHashMap<>();
  private final Set<AttemptId> payloadsSent = new LinkedHashSet<>();
  private final SimulatedPeer.Timer timer;
  private Scheduler scheduler;
  private boolean isDispatchDue;

  SimulatedRequester(
      SimulatedPeer peer,
      World world,
      Network network,
      Safety safety,
      SimulatedStore store,
      SchedulerConfig config) {
    this.peer = peer;
    this.world = world;
    this.network = network;
    this.safety = safety;
    this.store = store;
    this.config = config;
    this.timer = peer.new Timer(this::endTurn);
    this.scheduler = newScheduler();
  }

  private Scheduler newScheduler() {
    return new Scheduler(config, world.random(), _ -> 0, _ -> network.peers().size(), _ -> true);
  }

  SchedulerConfig config() {
    return config;
  }

  SimulatedStore store() {
    return store;
  }

  /** Jobs without an outcome. */
  int unfinished() {
    return scheduler.load().unfinished();
  }

  /** What a job waits for, in memory or in the store. */
  Optional<WaitReason> waitReason(JobSpec job) {
    return scheduler
        .waitReason(job.id(), peer.clock())
        .or(() -> scheduler.waitReason(Lanes.of(job), peer.clock()));
  }

  void submit(JobSpec spec) {
    if (peer.isAlive()) {
      safety.submitted(peer, spec);
      JobEvent.Submitted entry = new JobEvent.Submitted(spec.id(), peer.clock(), spec, peer.id());
      handle(new SchedulerEvent.Submitted(entry));
    }
  }

  /** A client cancels a job, wherever it waits. */
  void cancel(SchedulerEvent.CancelRequested request) {
    if (store.isUndelivered(request.job())) {
      // The claim came first, so its requester learns of the cancellation by a later look.
      world.after(Duration.ofMillis(100), () -> cancel(request));
    } else if (peer.isAlive()) {
      store.cancel(request);
      handle(request);
    }
  }

  /** Dies; what it wrote may be read by its next life. */
  void crash() {
    store.crash(peer);
    streams.values().forEach(network::breakUp);
    streams.clear();
    payloadsSent.clear();
    isDispatchDue = false;
    scheduler = newScheduler();
  }

  void restart() {
    store.restarted();
    for (List<JobEvent> history : store.unfinished(peer, _ -> true)) {
      handle(new SchedulerEvent.Recovered(history));
    }
  }

  /** As in a real peer, the events of one turn of the loop share the dispatch at its end. */
  void handle(SchedulerEvent event) {
    if (!peer.isAlive()) {
      return;
    }
    peer.log(() -> "scheduler " + event);
    carryOut(event, scheduler.handleAmongOthers(event, peer.clock()));
    if (!isDispatchDue) {
      isDispatchDue = true;
      world.after(
          world.upTo(world.faults().lateTimerMillis()),
          () -> {
            if (isDispatchDue) {
              endTurn();
            }
          });
    }
  }

  private void endTurn() {
    isDispatchDue = false;
    SchedulerEvent event = new SchedulerEvent.DeadlineReached();
    peer.log(() -> "scheduler " + event);
    carryOut(event, scheduler.handle(event, peer.clock()));
    timer.set(scheduler.nextDeadline());
  }

  private void carryOut(SchedulerEvent event, List<SchedulerEffect> effects) {
    safety.schedulerStepped(peer, event, effects);
    effects.forEach(effect -> peer.log(() -> "  " + effect));
    effects.forEach(this::carryOut);
  }

  private void carryOut(SchedulerEffect effect) {
    switch (effect) {
      case SchedulerEffect.Write _, SchedulerEffect.Enqueue _, SchedulerEffect.GiveBack _ ->
          store.write(peer, effect);
      case SchedulerEffect.Admit(JobId job, var claim) ->
          store.admit(
              peer, new JobEvent.Submitted(job, peer.clock(), claim.sample(), peer.id()), claim);
      case SchedulerEffect.Claim claim -> store.claim(peer, claim);
      case SchedulerEffect.PublishOffer(Offer offer) -> publish(offer);
      case SchedulerEffect.Dial dial -> dial(dial);
      case SchedulerEffect.SendPayload(AttemptId attempt, Content payload) ->
          sendPayload(attempt, payload);
      case SchedulerEffect.AbandonAttempt abandon ->
          closeWith(abandon.attempt(), WorkerEvent.CancelReceived::new);
      case SchedulerEffect.AcknowledgeResult(AttemptId attempt) ->
          closeWith(attempt, WorkerEvent.ResultAcknowledged::new);
      case SchedulerEffect.Detach(JobId job) ->
          streams
              .values()
              .removeIf(
                  stream -> {
                    boolean isOfJob = stream.assignment.attempt().job().equals(job);
                    if (isOfJob) {
                      stream.requester.open = false;
                      network.breakUp(stream);
                    }
                    return isOfJob;
                  });
      case SchedulerEffect.ReadHistories read -> store.read(peer, read);

      case SchedulerEffect.Faulted(JobId job, String on, RuntimeException defect) ->
          throw new AssertionError(job + " failed on " + on, defect);
      case SchedulerEffect.Notify _,
          SchedulerEffect.Publish _,
          SchedulerEffect.Rejected _,
          SchedulerEffect.EntryDropped _,
          SchedulerEffect.Resumed _ -> {}
    }
  }

  private void publish(Offer offer) {
    int recipients = 0;
    int capable = 0;
    for (SimulatedPeer other : network.peers()) {
      if (other.workerConfig().concurrency().containsKey(offer.type())) {
        capable++;
        if (other.isAlive() && network.canReach(peer, other)) {
          recipients++;
          double cpu = world.random().nextDouble();
          network.send(
              peer,
              other,
              () ->
                  other.tellWorker(
                      new WorkerEvent.OfferReceived(offer, cpu, 0.5, other.readiness())));
        }
      }
    }
    if (world.chance(world.faults().falseReport())) {
      recipients = 0;
    }
    if (world.faults().drop() == 0 || !world.chance(GOSSIP_NEVER_ANSWERS)) {
      SchedulerEvent published = new SchedulerEvent.OfferPublished(offer.id(), recipients, capable);
      int life = peer.life();
      world.after(world.upTo(2), () -> hear(life, published));
    }
  }

  private void dial(SchedulerEffect.Dial dial) {
    JobSpec job = dial.job();
    SimulatedPeer worker = network.peer(dial.worker());
    if (!worker.isAlive() || !network.canReach(peer, worker)) {
      if (world.chance(0.8)) {
        dialFailed(dial.attempt(), "unreachable", world.upTo(dial.timeout().toMillis()));
      }
      return;
    }
    WorkerEvent.AwardReceived award =
        new WorkerEvent.AwardReceived(
            new Assignment(dial.credential().awardedBy(), dial.attempt(), dial.reservation()),
            job.type(),
            dial.waiting(),
            job.payload().size(),
            job.payload().digest(),
            dial.timeLeft(),
            dial.lease(),
            null,
            dial.mayWait(),
            dial.number(),
            Map.of(),
            dial.mayRetry());
    WorkStream stream = new WorkStream(award.assignment(), dial.credential(), peer, worker);
    streams.put(dial.attempt(), stream);
    present(stream, award);
    if (world.chance(world.faults().falseReport())) {
      dialFailed(dial.attempt(), "reported as failed", world.upTo(500));
    }
    if (world.chance(world.faults().duplicate())) {
      world.after(world.upTo(5_000), () -> presentAgain(job, award, stream));
    }
  }

  private void present(WorkStream stream, WorkerEvent.AwardReceived award) {
    network.open(stream, () -> stream.worker.peer.awarded(stream, award));
  }

  /**
   * The same award on another stream, and the payload with it if it was sent before. While the
   * payload goes ahead of the answer there is one stream only, whose end would be noticed. A
   * requester that knows that the worker has not started, and uses another one, sends none.
   */
  private void presentAgain(JobSpec job, WorkerEvent.AwardReceived award, WorkStream first) {
    AttemptId attempt = award.assignment().attempt();
    SimulatedPeer worker = first.worker.peer;
    if (streams.get(attempt) != first
        || !peer.isAlive()
        || !network.canReach(peer, worker)
        || safety.isUnheard(attempt)) {
      return;
    }
    WorkStream stream = new WorkStream(award.assignment(), first.credential, peer, worker);
    present(stream, award);
    if (payloadsSent.contains(attempt)) {
      world.after(
          world.upTo(100),
          () -> {
            if (safety.mayHaveStarted(attempt)) {
              network.toWorker(
                  stream, new WorkerEvent.PayloadReceived(stream.assignment, job.payload()));
            }
          });
    }
  }

  private void dialFailed(AttemptId attempt, String why, Duration wait) {
    int life = peer.life();
    world.after(wait, () -> hear(life, new AttemptEvent.DialFailed(attempt, why)));
  }

  private void hear(int life, SchedulerEvent event) {
    if (peer.life() == life) {
      handle(event);
    }
  }

  private void sendPayload(AttemptId attempt, Content payload) {
    payloadsSent.add(attempt);
    WorkStream stream = streams.get(attempt);
    if (stream != null) {
      network.toWorker(stream, new WorkerEvent.PayloadReceived(stream.assignment, payload));
    }
  }

  private void closeWith(AttemptId attempt, Function<Assignment, WorkerEvent> last) {
    WorkStream stream = streams.get(attempt);
    if (stream != null && stream.requester.open) {
      network.closeWith(stream, last.apply(stream.assignment));
    }
  }
}
