package io.grapevine.simulation;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.AttemptHolders;
import io.grapevine.worker.StoredResult;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Carries out what the desk of one peer wants, as far as the peer's behaviour allows. */
final class SimulatedWorker {
  private final SimulatedPeer peer;
  private final Behaviour behaviour;
  private final World world;
  private final Network network;
  private final Map<Assignment, WorkStream> streams = new LinkedHashMap<>();
  private final Map<Assignment, Copy> disk = new LinkedHashMap<>();
  private final Map<Assignment, Copy> writing = new LinkedHashMap<>();

  private AttemptHolders holders = new AttemptHolders();
  private long recovered;

  /**
   * A result on disk.
   *
   * @param life of the peer that wrote it
   */
  private record Copy(StoredResult about, Content result, int life) {}

  SimulatedWorker(SimulatedPeer peer, Behaviour behaviour, World world, Network network) {
    this.peer = peer;
    this.behaviour = behaviour;
    this.world = world;
    this.network = network;
  }

  /** Gives an attempt to a new stream, unless its requester is refused. */
  boolean accept(WorkStream stream) {
    SimulatedPeer requester = stream.requester.peer;
    var verdict = holders.present(stream.assignment, requester.id(), stream.credential);
    if (verdict == AttemptHolders.Verdict.REFUSED) {
      network.closeWith(
          stream,
          new AttemptEvent.AwardDeclined(stream.assignment.attempt(), DeclineReason.NO_BID, ""));
      return false;
    }
    stream.isEntitled = verdict == AttemptHolders.Verdict.HOLDER;
    WorkStream earlier = streams.put(stream.assignment, stream);
    if (earlier != null && earlier.requester.peer != requester) {
      network.breakUp(earlier);
    }
    return true;
  }

  /**
   * Returns whether this was the latest stream of its attempt.
   *
   * @param isSettled whether the attempt was declined, acknowledged or cancelled
   */
  boolean forget(WorkStream stream, boolean isSettled) {
    boolean isLatest = streams.remove(stream.assignment, stream);
    if (isLatest) {
      holders.left(stream.assignment, isSettled);
    }
    return isLatest;
  }

  void dropAll() {
    streams.values().forEach(network::breakUp);
    streams.clear();
  }

  /** Dies: what was being written is there afterwards, or it is not. */
  void crash(boolean keepsDisk) {
    dropAll();
    holders = new AttemptHolders();
    writing.forEach(
        (assignment, copy) -> {
          if (world.chance(0.5)) {
            disk.put(assignment, copy);
          }
        });
    writing.clear();
    if (!keepsDisk) {
      disk.clear();
    }
  }

  /** What is found on disk by the next life. */
  List<StoredResult> stored() {
    return disk.values().stream().map(Copy::about).toList();
  }

  /** How many results were read that an earlier life had written. */
  long recovered() {
    return recovered;
  }

  void carryOut(WorkerEffect effect) {
    switch (effect) {
      case WorkerEffect.SendBid(PeerId requester, Bid bid) -> answer(requester, bid);
      case WorkerEffect.SendRefusal(PeerId requester, Refusal refusal) ->
          answer(requester, refusal);
      case WorkerEffect.ConfirmAward(Assignment assignment, boolean _) -> {
        if (!ignores(assignment, Behaviour.MUTE)) {
          send(assignment, new AttemptEvent.AwardConfirmed(assignment.attempt()));
        }
      }
      case WorkerEffect.DeclineAward decline ->
          close(
              decline.assignment(),
              new AttemptEvent.AwardDeclined(
                  decline.assignment().attempt(), decline.reason(), decline.detail()));
      case WorkerEffect.StartRun start -> run(start);
      case WorkerEffect.StopRun stop -> stopped(stop.assignment());
      case WorkerEffect.CheckAttempt(Assignment assignment) -> check(assignment);
      case WorkerEffect.AnnounceStop(Assignment assignment) -> {
        WorkStream stream = streams.get(assignment);
        if (stream != null && stream.confirmed) {
          send(assignment, new AttemptEvent.StopAnnounced(assignment.attempt()));
        }
      }
      case WorkerEffect.SendHeartbeat heartbeat -> {
        if (!ignores(heartbeat.assignment(), Behaviour.SILENT)) {
          send(
              heartbeat.assignment(),
              new AttemptEvent.HeartbeatReceived(
                  heartbeat.assignment().attempt(), heartbeat.progress()));
        }
      }
      case WorkerEffect.SendResult(
              Assignment assignment,
              Content result,
              Usage usage,
              Duration slotFor) ->
          deliver(assignment, result, usage, slotFor);
      case WorkerEffect.SendFailure failure ->
          close(
              failure.assignment(),
              new AttemptEvent.WorkFailed(
                  failure.assignment().attempt(),
                  failure.failure(),
                  failure.started(),
                  failure.slotFor()));
      case WorkerEffect.StoreResult(StoredResult about, Content result) -> store(about, result);
      case WorkerEffect.LoadResult(Assignment assignment) -> load(assignment);
      case WorkerEffect.DeleteResult(Assignment assignment) -> {
        writing.remove(assignment);
        disk.remove(assignment);
      }
      case WorkerEffect.Report _ -> {}
    }
  }

  /** Whether the worker withholds messages in this way. It never does so from its own peer. */
  private boolean ignores(Assignment assignment, Behaviour way) {
    return behaviour == way && !holders.of(assignment).equals(peer.id());
  }

  /** The requester answers from its store. */
  private void check(Assignment assignment) {
    SimulatedPeer requester = network.peer(holders.of(assignment));
    network.send(
        peer,
        requester,
        () -> {
          Optional<Job> job =
              requester.requester().store().store().find(assignment.attempt().job());
          if (job.filter(one -> one.awaits(assignment.attempt(), peer.id())).isEmpty()) {
            network.send(
                requester, peer, () -> peer.tellWorker(new WorkerEvent.CancelReceived(assignment)));
          }
        });
  }

  private void store(StoredResult about, Content result) {
    Assignment assignment = about.assignment();
    boolean works = world.chance(0.8);
    if (works) {
      writing.put(assignment, new Copy(about, result, peer.life()));
    }
    int life = peer.life();
    world.after(
        world.upTo(50).plusNanos(1),
        () -> {
          if (peer.life() == life) {
            Copy written = writing.remove(assignment);
            if (written != null) {
              disk.put(assignment, written);
            }
            peer.tellWorker(
                works
                    ? new WorkerEvent.ResultStored(assignment)
                    : new WorkerEvent.ResultNotStored(assignment));
          }
        });
  }

  private void load(Assignment assignment) {
    Copy stored = disk.get(assignment);
    if (stored != null && stored.life() < peer.life()) {
      recovered++;
    }
    later(
        world.upTo(50).plusNanos(1),
        stored == null
            ? new WorkerEvent.ResultUnreadable(assignment)
            : new WorkerEvent.ResultLoaded(assignment, stored.result()));
  }

  private void answer(PeerId to, Bid bid) {
    SimulatedPeer requester = network.peer(to);
    network.send(
        peer, requester, () -> requester.requester().handle(new SchedulerEvent.BidReceived(bid)));
  }

  private void answer(PeerId to, Refusal refusal) {
    if (behaviour == Behaviour.BOASTER) {
      answer(
          to,
          new Bid(
              refusal.offer(),
              peer.id(),
              JobSamples.reservation(7),
              100,
              null,
              Duration.ofSeconds(3),
              1_000,
              new Load(0, 100, 100, 0, 0),
              null,
              Attributes.NONE,
              null));
      return;
    }
    SimulatedPeer requester = network.peer(to);
    network.send(
        peer,
        requester,
        () -> requester.requester().handle(new SchedulerEvent.RefusalReceived(refusal)));
  }

  private void run(WorkerEffect.StartRun start) {
    Assignment assignment = start.assignment();
    if (peer.isUnable(SimulatedPeer.Detection.AT_RUN)) {
      Failure unable = Failure.transientFailure(FailureCode.DEFERRED, "its disk is full");
      later(world.upTo(peer.maxDeferralMillis), new WorkerEvent.RunFailed(assignment, unable));
      return;
    }
    if (peer.defect != null) {
      later(world.upTo(5), new WorkerEvent.RunFailed(assignment, peer.defect.failure()));
      return;
    }

    long longest = behaviour == Behaviour.SLOW ? 40_000 : 2_000;
    // Even among short jobs a few are long, so that those behind them go back.
    boolean isShort = network.hasShortJobs && behaviour != Behaviour.SLOW && !world.chance(0.03);
    Duration needed = world.upTo(isShort ? 15 : longest);
    boolean inTime = !ignores(assignment, Behaviour.SILENT) && needed.compareTo(start.limit()) < 0;
    later(inTime ? needed.dividedBy(2) : start.limit().dividedBy(2), progress(assignment));
    WorkerEvent ending = inTime ? ending(start, needed) : late(assignment);
    later(inTime ? needed : start.limit(), ending);
    peer.handlerRunsFor(needed);
  }

  private WorkerEvent ending(WorkerEffect.StartRun start, Duration needed) {
    Assignment assignment = start.assignment();
    AttemptId attempt = assignment.attempt();

    if (Simulation.isPoison(attempt.job())) {
      return new WorkerEvent.RunFailed(
          assignment, Failure.permanent(FailureCode.INPUT_REJECTED, "bad input"));
    }
    if (behaviour == Behaviour.LIMITED && world.random().nextBoolean()) {
      return new WorkerEvent.RunFailed(assignment, limit());
    }
    if (behaviour == Behaviour.CLUMSY) {
      return new WorkerEvent.RunFailed(
          assignment, Failure.transientFailure(FailureCode.WORK_FAILED, "clumsy"));
    }
    Content result = Simulation.resultOf(attempt.job());
    return new WorkerEvent.RunCompleted(
        assignment, result, new Usage(needed, start.payload().size(), result.size()));
  }

  private Failure limit() {
    FailureCode code = world.random().nextBoolean() ? FailureCode.THROTTLED : FailureCode.DEFERRED;
    return new Failure(code, "slow down", true, world.upTo(3_000));
  }

  private static WorkerEvent late(Assignment assignment) {
    return new WorkerEvent.RunFailed(
        assignment, Failure.transientFailure(FailureCode.DEADLINE_EXCEEDED, "interrupted"));
  }

  private static WorkerEvent progress(Assignment assignment) {
    return new WorkerEvent.ProgressMade(assignment, new Progress(50, "half way"));
  }

  /** The handler gives in a little later, and says so. */
  private void stopped(Assignment assignment) {
    later(world.upTo(10), late(assignment));
  }

  private void later(Duration wait, WorkerEvent event) {
    int life = peer.life();
    world.after(
        wait,
        () -> {
          if (peer.life() == life) {
            peer.tellWorker(event);
          }
        });
  }

  private void deliver(Assignment assignment, Content result, Usage usage, Duration slotFor) {
    AttemptId attempt = assignment.attempt();
    Receipt receipt =
        new Receipt(
            attempt,
            holders.of(assignment),
            peer.id(),
            result.digest(),
            usage,
            Bytes.wrap(new byte[0]));
    Receipt stolen =
        JobSamples.receipt(attempt, holders.of(assignment), JobSamples.peer(999), result);
    if (ignores(assignment, Behaviour.SILENT)) {
      return;
    }
    switch (behaviour) {
      case FORGER ->
          send(
              assignment,
              world.chance(0.5)
                  ? new AttemptEvent.InvalidResultReceived(attempt, "forged")
                  : new AttemptEvent.ResultReceived(attempt, result, stolen, slotFor));
      default ->
          send(assignment, new AttemptEvent.ResultReceived(attempt, result, receipt, slotFor));
    }
  }

  private void send(Assignment assignment, AttemptEvent event) {
    WorkStream stream = streams.get(assignment);
    if (stream != null) {
      stream.confirmed |= event instanceof AttemptEvent.AwardConfirmed;
      network.toRequester(stream, event);
    }
  }

  private void close(Assignment assignment, AttemptEvent event) {
    WorkStream stream = streams.get(assignment);
    if (stream != null) {
      forget(stream, event instanceof AttemptEvent.AwardDeclined);
      Safety.require(
          !(stream.confirmed && event instanceof AttemptEvent.AwardDeclined),
          "no decline follows a confirmation on one stream",
          event);
      network.closeWith(stream, event);
    }
  }
}
