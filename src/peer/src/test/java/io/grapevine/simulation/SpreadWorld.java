package io.grapevine.simulation;

import static io.grapevine.testing.JobSamples.START;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Readiness;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.core.Scheduler;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.testing.StoredLanes;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.Worker;
import io.grapevine.worker.WorkerConfig;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;

/**
 * Machines of different speed that share their cores among their jobs, as an operating system does,
 * and requesters that send them jobs. They run the production's {@link Scheduler} and {@link
 * Worker} in virtual time, without faults but for machines that die. Tests compare the time until
 * the last result with the least possible one.
 */
final class SpreadWorld {
  static final WorkType COMPUTE = new WorkType("compute");

  /** One way between two peers. */
  private static final Duration TRIP = Duration.ofNanos(500_000);

  /** Time for a commit of the store. */
  private static final Duration COMMIT = Duration.ofMillis(3);

  private static final Duration LONGEST = Duration.ofHours(2);

  private final PriorityQueue<Happening> queue =
      new PriorityQueue<>(
          Comparator.comparing(Happening::at).thenComparingLong(Happening::sequence));
  private final RandomGenerator random;
  private final Links links;
  private final Map<PeerId, Machine> machines = new LinkedHashMap<>();
  private final Map<PeerId, Requester> requesters = new LinkedHashMap<>();
  private Instant now = START;
  private long sequence;
  private int peers;
  private int living;
  private int jobs;
  private int unfinished;

  private record Happening(Instant at, long sequence, Runnable what) {}

  SpreadWorld(long seed) {
    this(seed, new Links() {});
  }

  SpreadWorld(long seed, Links links) {
    this.random = Randomised.ofSeed(seed);
    this.links = links;
  }

  Instant now() {
    return now;
  }

  /** Something happens after a while. */
  void after(Duration wait, Runnable what) {
    queue.add(new Happening(now.plus(wait), sequence++, what));
  }

  /** Runs until no job is left, and returns the time from now until then. */
  Duration untilDone() {
    Instant begin = now;
    while (unfinished > 0) {
      Happening next = queue.remove();
      now = next.at();
      next.what().run();
      if (now.isAfter(begin.plus(LONGEST))) {
        throw new AssertionError(unfinished + " jobs are not done after " + LONGEST);
      }
    }
    return Duration.between(begin, now);
  }

  /** Lets time pass. */
  void runFor(Duration time) {
    Instant end = now.plus(time);
    while (!queue.isEmpty() && !queue.element().at().isAfter(end)) {
      Happening next = queue.remove();
      now = next.at();
      next.what().run();
    }
    now = end;
  }

  /** Adds a machine that does such work. */
  Machine machine(int cores, double speed, WorkType... types) {
    return endpoint(cores, cores, speed, types);
  }

  /** Adds a machine whose work is done elsewhere, by more or fewer cores than it has processors. */
  Machine endpoint(int processors, int cores, double speed, WorkType... types) {
    Machine machine = new Machine(JobSamples.peer(++peers), processors, cores, speed, types);
    machines.put(machine.id, machine);
    living++;
    return machine;
  }

  Requester requester() {
    Requester requester = new Requester(JobSamples.peer(++peers));
    requesters.put(requester.id, requester);
    return requester;
  }

  /** The timer of a peer. */
  private final class Timer {
    private Instant dueAt = Instant.MAX;

    void set(Optional<Instant> deadline, Runnable timeUp) {
      Instant due = deadline.orElse(Instant.MAX);
      if (due.isBefore(dueAt)) {
        dueAt = due;
        after(
            due.isAfter(now) ? Duration.between(now, due) : Duration.ZERO,
            () -> {
              if (dueAt.equals(due)) {
                dueAt = Instant.MAX;
                timeUp.run();
              }
            });
      }
    }
  }

  /** A peer that gets jobs from clients. */
  final class Requester {
    final PeerId id;
    private final InMemoryJobStore store = new InMemoryJobStore();
    private final Map<AttemptId, Machine> workers = new LinkedHashMap<>();
    private final List<Runnable> unwritten = new ArrayList<>();
    private final StoredLanes stored = new StoredLanes(store::history);
    private final Scheduler scheduler;
    private final Timer timer = new Timer();

    /** When each job was awarded first, and when it was over. */
    final Map<JobId, Instant> starts = new LinkedHashMap<>();

    final Map<JobId, Instant> ends = new LinkedHashMap<>();

    String client = "a client";

    /** The least size of the next payloads. */
    int payloadSize;

    int awards;
    int offers;
    private boolean isWatching;
    private boolean isDispatchDue;

    private Requester(PeerId id) {
      this.id = id;
      this.scheduler =
          new Scheduler(
              Settings.scheduler(id), Randomised.ofSeed(0), _ -> 0, _ -> living, _ -> true);
    }

    JobId submit(double seconds) {
      return submit(COMPUTE, seconds, JobOptions.DEFAULTS);
    }

    /** Submits a job that takes so long on one core of speed 1. */
    JobId submit(WorkType type, double seconds, JobOptions options) {
      Content payload = JobSamples.content(seconds + " ".repeat(payloadSize));
      JobId job = nextJob();
      JobSpec spec =
          new JobSpec(
              job,
              type,
              payload,
              options.toBuilder().timeout(LONGEST).maxAttempts(3).build(),
              null,
              client);
      unfinished++;
      handle(new SchedulerEvent.Submitted(new JobEvent.Submitted(job, now, spec, id)));
      return job;
    }

    /** The events of one instant share a dispatch, like those of one turn of the event loop. */
    private void handle(SchedulerEvent event) {
      scheduler.handleAmongOthers(event, now).forEach(this::carryOut);
      if (!isDispatchDue) {
        isDispatchDue = true;
        after(Duration.ZERO, this::endTurn);
      }
    }

    private void endTurn() {
      isDispatchDue = false;
      scheduler.handle(new SchedulerEvent.DeadlineReached(), now).forEach(this::carryOut);
      timer.set(scheduler.nextDeadline(), this::endTurn);
    }

    private void carryOut(SchedulerEffect effect) {
      links.sent(id, effect, now);
      switch (effect) {
        case SchedulerEffect.Write write -> inCommit(() -> write(write));
        case SchedulerEffect.Enqueue(var entry) -> inCommit(() -> enqueue(entry));
        case SchedulerEffect.Admit(JobId job, var claim) -> {
          NewJob added = new NewJob(new JobEvent.Submitted(job, now, claim.sample(), id), null);
          inCommit(
              () -> handle(new SchedulerEvent.Admitted(claim, store.add(added, claim).join())));
        }
        case SchedulerEffect.GiveBack back -> inCommit(() -> giveBack(back));
        case SchedulerEffect.Claim claim ->
            inCommit(
                () -> handle(stored.claim(claim, now, entry -> store.append(entry, null).join())));
        case SchedulerEffect.Notify(JobEvent event) -> notified(event);
        case SchedulerEffect.PublishOffer(Offer offer) -> publish(offer);
        case SchedulerEffect.Dial dial -> {
          Machine worker = requireNonNull(machines.get(dial.worker()));
          workers.put(dial.attempt(), worker);
          Assignment assignment = new Assignment(id, dial.attempt(), dial.reservation());
          worker.tell(
              id,
              new WorkerEvent.AwardReceived(
                  assignment,
                  dial.job().type(),
                  dial.waiting(),
                  dial.job().payload().size(),
                  dial.job().payload().digest(),
                  dial.timeLeft(),
                  dial.lease(),
                  null,
                  dial.mayWait(),
                  1,
                  Map.of(),
                  dial.mayRetry()));
          worker.assignments.put(dial.attempt(), assignment);
        }
        case SchedulerEffect.SendPayload(AttemptId attempt, Content payload) -> {
          Machine worker = requireNonNull(workers.get(attempt));
          worker.download(requireNonNull(worker.assignments.get(attempt)), payload);
        }
        case SchedulerEffect.AcknowledgeResult(AttemptId attempt) -> {
          Machine worker = requireNonNull(workers.remove(attempt));
          worker.tell(
              id,
              new WorkerEvent.ResultAcknowledged(
                  requireNonNull(worker.assignments.remove(attempt))));
        }
        case SchedulerEffect.AbandonAttempt(AttemptId attempt, var _) -> {
          Machine worker = requireNonNull(workers.remove(attempt));
          worker.tell(
              id,
              new WorkerEvent.CancelReceived(requireNonNull(worker.assignments.remove(attempt))));
        }

        case SchedulerEffect.Faulted(JobId job, String on, RuntimeException defect) ->
            throw new AssertionError(job + " failed on " + on, defect);
        default -> {}
      }
    }

    private void inCommit(Runnable write) {
      unwritten.add(write);
      if (unwritten.size() == 1) {
        after(COMMIT, this::commit);
      }
    }

    private void commit() {
      List<Runnable> group = List.copyOf(unwritten);
      unwritten.clear();
      group.forEach(Runnable::run);
      if (!isWatching && stored.size() > 0) {
        isWatching = true;
        after(StoredLanes.LOOK_INTERVAL, this::look);
      }
    }

    private void write(SchedulerEffect.Write write) {
      store.append(write.event(), write.result()).join();
      handle(new SchedulerEvent.Stored(write.event().job(), write.write()));
    }

    private void enqueue(JobEvent.Submitted entry) {
      Intakes.admit(store, entry, null, null).join();
      stored.add(entry.job(), now);
      handle(new SchedulerEvent.Enqueued(entry.spec()));
    }

    private void giveBack(SchedulerEffect.GiveBack back) {
      stored.add(back.job(), now.plus(back.backoff()));
      handle(new SchedulerEvent.Stored(back.job(), back.write()));
    }

    private void look() {
      handle(stored.look(now));
      after(StoredLanes.LOOK_INTERVAL, this::look);
    }

    private void notified(JobEvent event) {
      if (event instanceof JobEvent.Awarded) {
        starts.putIfAbsent(event.job(), now);
        awards++;

      } else if (event instanceof JobEvent.Concluded over) {
        ends.put(event.job(), now);

        unfinished--;
        if (over.outcome().status() != JobStatus.SUCCEEDED) {
          throw new AssertionError("a job did not succeed: " + over.outcome());
        }
      }
    }

    private void publish(Offer offer) {
      offers++;
      List<Machine> able =
          machines.values().stream().filter(each -> each.isAlive && each.does(offer)).toList();
      for (Machine machine : able) {
        // A worker ignores the offer if it is not in the sample, so that event is spared.
        if (offer.sample().includes(machine.id)) {
          after(
              machine.trip.plus(links.gossipDelay(id, machine.id, now)),
              () -> machine.handle(new WorkerEvent.OfferReceived(offer, 0, 0, Readiness.READY)));
        }
      }
      int neighbours = Math.min(able.size(), Links.NEIGHBOURS);
      after(
          TRIP,
          () -> handle(new SchedulerEvent.OfferPublished(offer.id(), neighbours, neighbours)));
    }

    /** A message of a worker arrives. */
    private void tell(PeerId worker, SchedulerEvent event) {
      after(TRIP.plus(links.delay(id, worker, now)), () -> handle(event));
    }
  }

  private JobId nextJob() {
    return JobSamples.job(++jobs);
  }

  /** A machine with a worker. */
  final class Machine {
    final PeerId id;
    final int cores;
    private final Worker worker;
    private final Timer timer = new Timer();
    private final WorkerConfig config;
    private final Map<AttemptId, Assignment> assignments = new LinkedHashMap<>();
    private final Map<Assignment, Run> runs = new LinkedHashMap<>();
    private double speed;
    private Instant advancedAt = now;
    private int epoch;
    private boolean isAlive = true;

    /** Jobs that it has done, and the most that ran at once. */
    int done;

    int mostAtOnce;

    /** The way of a message to it. */
    Duration trip = TRIP;

    final Direction down = new Direction();
    final Direction up = new Direction();

    /** The result of each job. */
    Content output = JobSamples.content("done");

    private Machine(PeerId id, int processors, int cores, double speed, WorkType... types) {
      this.id = id;
      this.cores = cores;
      this.speed = speed;
      Map<WorkType, Integer> concurrency = new LinkedHashMap<>();
      for (WorkType type : types.length == 0 ? new WorkType[] {COMPUTE} : types) {
        concurrency.put(type, 0);
      }
      this.config =
          Settings.worker(concurrency)
              .processors(processors)
              .attributes(MessageSizes.attributes(id, cores))
              .config();
      this.worker = new Worker(id, config, Randomised.ofSeed(random.nextLong()));
    }

    double speed() {
      return speed;
    }

    private boolean does(Offer offer) {
      return config.concurrency().containsKey(offer.type());
    }

    /** The worker finds in its ledger that it has done jobs of so many seconds at speed 1. */
    void hasDone(double seconds) {
      Duration took = Duration.ofMillis(Math.round(seconds / speed * 1e3));
      handle(new WorkerEvent.RunTimesFound(COMPUTE, List.of(took)));
    }

    /** From now on the machine has this speed. */
    void becomes(double next) {
      advance();
      speed = next;
      schedule();
    }

    /** Loses power. The requesters notice that the connections are gone. */
    void die() {
      isAlive = false;
      living--;
      runs.clear();
      for (Requester requester : requesters.values()) {
        if (links.areConnected(requester.id, id, now)) {
          requester.tell(id, new SchedulerEvent.Disconnected(id));
        }
        List.copyOf(assignments.values()).stream()
            .filter(each -> each.requester().equals(requester.id))
            .forEach(
                each ->
                    requester.tell(id, new AttemptEvent.ConnectionLost(each.attempt(), "reset")));
      }
    }

    private void download(Assignment of, Content payload) {
      down.carry(
          payload,
          () -> tell(of.requester(), new WorkerEvent.PayloadArriving(of)),
          () -> tell(of.requester(), new WorkerEvent.PayloadReceived(of, payload)));
    }

    private void upload(Assignment to, AttemptEvent.ResultReceived done) {
      up.carry(
          done.result(),
          () -> news(to, new AttemptEvent.HeartbeatReceived(to.attempt(), null)),
          () -> news(to, done));
    }

    /** A message of a requester arrives. */
    private void tell(PeerId requester, WorkerEvent event) {
      after(trip.plus(links.delay(requester, id, now)), () -> handle(event));
    }

    private void handle(WorkerEvent event) {
      if (isAlive) {
        worker.handle(event, now).forEach(this::carryOut);
        timer.set(worker.nextDeadline(), () -> handle(new WorkerEvent.DeadlineReached()));
      }
    }

    private void carryOut(WorkerEffect effect) {
      links.sent(effect);
      switch (effect) {
        case WorkerEffect.SendBid(PeerId to, var bid) ->
            requester(to).tell(id, new SchedulerEvent.BidReceived(bid));
        case WorkerEffect.SendRefusal(PeerId to, var refusal) ->
            requester(to).tell(id, new SchedulerEvent.RefusalReceived(refusal));
        case WorkerEffect.ConfirmAward(Assignment to, boolean _) ->
            news(to, new AttemptEvent.AwardConfirmed(to.attempt()));
        case WorkerEffect.DeclineAward(Assignment to, var reason, String detail) ->
            news(to, new AttemptEvent.AwardDeclined(to.attempt(), reason, detail));
        case WorkerEffect.SendHeartbeat(Assignment to, var progress) ->
            news(to, new AttemptEvent.HeartbeatReceived(to.attempt(), progress));
        case WorkerEffect.SendFailure(Assignment to, var failure, boolean started, var slotFor) ->
            news(to, new AttemptEvent.WorkFailed(to.attempt(), failure, started, slotFor));
        case WorkerEffect.SendResult(
                Assignment to,
                Content result,
                Usage usage,
                Duration slotFor) ->
            upload(
                to,
                new AttemptEvent.ResultReceived(
                    to.attempt(),
                    result,
                    new Receipt(
                        to.attempt(),
                        to.requester(),
                        id,
                        result.digest(),
                        usage,
                        Bytes.wrap(new byte[0])),
                    slotFor));
        case WorkerEffect.StartRun start -> {
          advance();
          runs.put(start.assignment(), new Run(start.payload()));
          mostAtOnce = Math.max(mostAtOnce, runs.size());
          schedule();
        }
        case WorkerEffect.StopRun(Assignment assignment) -> {
          advance();
          runs.remove(assignment);
          schedule();
          Failure stopped = Failure.transientFailure(FailureCode.CANCELLED, "interrupted");
          after(Duration.ZERO, () -> handle(new WorkerEvent.RunFailed(assignment, stopped)));
        }
        default -> {}
      }
    }

    private Requester requester(PeerId peer) {
      return requireNonNull(requesters.get(peer));
    }

    private void news(Assignment to, AttemptEvent event) {
      requester(to.requester()).tell(id, event);
    }

    /** Work done in a second for each run. */
    private double rate() {
      return speed * Math.min(1, (double) cores / Math.max(1, runs.size()));
    }

    private void advance() {
      double part = Duration.between(advancedAt, now).toNanos() / 1e9 * rate();
      runs.values().forEach(run -> run.left -= part);
      advancedAt = now;
    }

    private void schedule() {
      int current = ++epoch;
      double least = runs.values().stream().mapToDouble(run -> run.left).min().orElse(-1);
      if (least >= 0 || !runs.isEmpty()) {
        long nanos = (long) Math.ceil(Math.max(0, least) / rate() * 1e9) + 1;
        after(
            Duration.ofNanos(nanos),
            () -> {
              if (current == epoch && isAlive) {
                complete();
              }
            });
      }
    }

    private void complete() {
      advance();
      List<WorkerEvent.RunCompleted> ends = new ArrayList<>();
      runs.forEach(
          (assignment, run) -> {
            if (run.left <= 0) {
              done++;

              Usage usage =
                  new Usage(Duration.between(run.begun, now), run.payloadSize, output.size());
              ends.add(new WorkerEvent.RunCompleted(assignment, output, usage));
            }
          });
      ends.forEach(end -> runs.remove(end.assignment()));
      schedule();
      ends.forEach(this::handle);
    }
  }

  /** One direction of a machine's link, which carries one content after the other. */
  final class Direction {
    long nanosPerByte;
    private Instant freeAt = START;

    private void carry(Content content, Runnable eachSecond, Runnable arrival) {
      if (nanosPerByte == 0) {
        arrival.run();
        return;
      }
      freeAt = (freeAt.isAfter(now) ? freeAt : now).plusNanos(nanosPerByte * content.size());
      Duration time = Duration.between(now, freeAt);
      for (long second = 0; second < time.toSeconds(); second++) {
        after(Duration.ofSeconds(second), eachSecond);
      }
      after(time, arrival);
    }
  }

  /** A job that runs. */
  private final class Run {
    private final Instant begun = now;
    private final long payloadSize;
    private double left;

    Run(Content payload) {
      payloadSize = payload.size();
      left = Double.parseDouble(payload.bytes().slice(0, 32).text());
    }
  }
}
