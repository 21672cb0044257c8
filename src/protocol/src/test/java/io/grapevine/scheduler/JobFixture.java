package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.receipt;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Content;
import io.grapevine.job.Declaration;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.attempt.JobAttempts;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.Reliability;
import io.grapevine.scheduler.market.Slot;
import io.grapevine.scheduler.market.StartBudgets;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one job in virtual time. Workers and attempts are numbers, and each action of the
 * job is one short line. The store commits at once.
 */
final class JobFixture {
  static final int REQUESTER = 100;

  final JobSpec spec;
  final SchedulerConfig config;
  final JobAttempts attempts;
  final WorkerRegistry registry;
  final StartBudgets startBudgets;
  Instant now = START;
  private final int requester;
  private final List<JobEvent> history;
  private final List<String> story = new ArrayList<>();
  private final List<SchedulerEffect.Dial> dials = new ArrayList<>();
  private final Effects effects = new Effects(Integer.MAX_VALUE);

  private int shown;
  private boolean isDiskSlow;
  private long latestWrite;
  private @Nullable Outcome outcome;
  private @Nullable Content result;

  private JobFixture(JobSpec spec, int requester, List<JobEvent> history) {
    this.spec = spec;
    this.requester = requester;
    this.history = new ArrayList<>(history);
    this.config = Settings.scheduler(peer(requester));

    JobQueue queue = new JobQueue(config.queue());
    Market market = new Market(_ -> 0, queue.fairQueue(), effects);
    this.startBudgets = market.startBudgets();
    this.registry = market.registry(Kind.of(spec));
    this.attempts = new JobAttempts(spec, START, config, market, effects, () -> {});
  }

  static JobFixture of(JobSpec spec) {
    return new JobFixture(
        spec, REQUESTER, List.of(new JobEvent.Submitted(spec.id(), START, spec, peer(REQUESTER))));
  }

  static JobFixture of(int maxAttempts, Delivery delivery) {
    return of(JobSamples.spec(1, maxAttempts, delivery));
  }

  /** Worker 1 is dialled. */
  static JobFixture dialing() {
    return of(3, Delivery.AT_LEAST_ONCE).award(1);
  }

  /** Worker 1 has the job. */
  static JobFixture running() {
    return dialing().confirmed(1);
  }

  // Events

  private JobFixture step(Runnable change) {
    shown = story.size();
    effects.begin(now);
    change.run();
    for (var next = effects.take(); !next.isEmpty(); next = effects.take()) {
      next.forEach(this::carryOut);
    }
    return this;
  }

  JobFixture send(AttemptEvent event) {
    return step(() -> attempts.handle(event));
  }

  /** This worker has a free slot, and gets the job. */
  JobFixture award(int worker) {
    return award(worker, null);
  }

  JobFixture award(int worker, @Nullable Declaration declared) {
    assertThat(wantsSlot()).as("the job wants a slot").isTrue();
    assertThat(attempts.next.mayStartAt(new KnownWorker(peer(worker), new Reliability()), now))
        .as("worker %d may try", worker)
        .isTrue();
    KnownWorker known = registry.worker(peer(worker));
    SlotOrigin plain = JobSamples.SLOT_ORIGIN;
    known.received(
        SchedulerFixture.bid(1, worker, 1),
        new SlotOrigin(plain.bid(), plain.offeredAt(), plain.recipients(), false, declared),
        now);
    return grant(known);
  }

  /** This worker has no free slot, and gets the job to hold it. */
  JobFixture hold(int worker) {
    KnownWorker known = registry.worker(peer(worker));
    Slot used = new Slot(JobSamples.reservation(worker), JobSamples.SLOT_ORIGIN);
    known.credit().succeeded(used, JobSamples.usage(content("result")), 0, false);
    return grant(known);
  }

  private JobFixture grant(KnownWorker worker) {
    boolean isHeld = worker.free(now) == 0;
    AwardToken token = token(Job.of(history).attempts().size() + 1);
    Slot slot = worker.take(token);
    registry.started(worker.id(), token, now);
    Grant grant =
        new Grant(
            now,
            worker.id(),
            slot.reservation(),
            token,
            slot.origin(),
            List.of(),
            isHeld,
            worker.maxPayloadSize(),
            ChoiceReason.SOONEST);
    return step(() -> attempts.award(grant));
  }

  JobFixture confirmed(int attempt) {
    return send(new AttemptEvent.AwardConfirmed(attempt(attempt)));
  }

  JobFixture declined(int attempt, DeclineReason reason) {
    return send(new AttemptEvent.AwardDeclined(attempt(attempt), reason, ""));
  }

  JobFixture dialFailed(int attempt) {
    return send(new AttemptEvent.DialFailed(attempt(attempt), "refused"));
  }

  JobFixture heartbeat(int attempt) {
    return send(new AttemptEvent.HeartbeatReceived(attempt(attempt), null));
  }

  JobFixture progress(int attempt, int percent) {
    return send(new AttemptEvent.HeartbeatReceived(attempt(attempt), new Progress(percent, "")));
  }

  JobFixture result(int attempt, int worker) {
    return result(attempt, worker, content("result"));
  }

  JobFixture result(int attempt, int worker, Content content) {
    Receipt receipt = receipt(attempt(attempt), peer(requester), peer(worker), content);
    return send(
        new AttemptEvent.ResultReceived(attempt(attempt), content, receipt, Duration.ofSeconds(3)));
  }

  JobFixture invalidResult(int attempt) {
    return send(new AttemptEvent.InvalidResultReceived(attempt(attempt), "bad signature"));
  }

  JobFixture workFailed(int attempt, boolean retryable) {
    return workFailed(attempt, new Failure(FailureCode.WORK_FAILED, "it broke", retryable), true);
  }

  JobFixture workFailed(int attempt, Failure failure, boolean started) {
    return send(new AttemptEvent.WorkFailed(attempt(attempt), failure, started, Duration.ZERO));
  }

  JobFixture connectionLost(int attempt) {
    return send(new AttemptEvent.ConnectionLost(attempt(attempt), "reset"));
  }

  JobFixture stopAnnounced(int attempt) {
    return send(new AttemptEvent.StopAnnounced(attempt(attempt)));
  }

  JobFixture cancel() {
    return step(() -> attempts.cancel("changed my mind"));
  }

  JobFixture refused(int worker, RefusalReason reason) {
    registry.offers().refused(new Refusal(1, peer(worker), reason, "no gpu"));
    return this;
  }

  /** Time passes, and the timer goes off. */
  JobFixture after(Duration wait) {
    now = now.plus(wait);
    return step(attempts::deadlineReached);
  }

  /** Time passes while the requester's process gets no processor. */
  JobFixture stalled(Duration time) {
    now = now.plus(time);
    return step(() -> attempts.processStalled(time));
  }

  /** Time passes for a requester that is awake: each timer goes off in its turn. */
  JobFixture during(Duration wait) {
    Instant end = now.plus(wait);
    while (attempts.nextDeadline().filter(due -> !due.isAfter(end)).isPresent()) {
      whenDue();
    }
    return this;
  }

  /** Every dial of the first attempt is refused, until the job wants a slot or is over. */
  JobFixture untilPatienceEnds() {
    while (!wantsSlot() && !attempts.isOver()) {
      if (lines().contains("dial #1 worker 1")) {
        dialFailed(1);
      } else {
        whenDue();
      }
    }
    return this;
  }

  /** The timer goes off at the instant for which it was set. */
  JobFixture whenDue() {
    return after(Duration.between(now, attempts.nextDeadline().orElseThrow()));
  }

  /** From now on, writes become durable only with {@link #committed}. */
  JobFixture withSlowDisk() {
    isDiskSlow = true;
    return this;
  }

  JobFixture committed() {
    return step(() -> attempts.writeAhead.stored(latestWrite));
  }

  // Restart

  /** The requester stops, and is back after a while. */
  JobFixture restarted(Duration away) {
    return resumed(history, requester, away);
  }

  /** A requester continues the job from this history. */
  JobFixture resumed(List<JobEvent> stored, int by, Duration away) {
    JobFixture fixture = new JobFixture(spec, by, stored);
    fixture.now = now.plus(away);
    fixture.isDiskSlow = isDiskSlow;
    return fixture.step(() -> fixture.attempts.resume(stored));
  }

  // What happened

  List<JobEvent> history() {
    return new ArrayList<>(history);
  }

  /** The actions that followed from the latest event, one line each. */
  List<String> lines() {
    return story.subList(shown, story.size());
  }

  /** All actions, one line each. */
  List<String> story() {
    return story;
  }

  SchedulerEffect.Dial dial() {
    return dials.getLast();
  }

  boolean wantsSlot() {
    effects.begin(now);
    return attempts.wantsSlot();
  }

  boolean isWaiting() {
    return wantsSlot() && !attempts.hasWorker();
  }

  Outcome outcome() {
    return Objects.requireNonNull(outcome, () -> "no outcome in " + story);
  }

  Failure failure() {
    return Objects.requireNonNull(outcome().failure(), () -> "no failure in " + outcome);
  }

  @Nullable Content result() {
    return result;
  }

  static AwardToken token(int attempt) {
    return new AwardToken(1, attempt);
  }

  AttemptId attempt(int number) {
    return new AttemptId(spec.id(), number);
  }

  // What the job asks for

  private void record(JobEvent event) {
    history.add(event);
    String name = event.getClass().getSimpleName();
    story.add(
        event instanceof JobEvent.AttemptEnded ended
            ? "ended #" + ended.attempt().number() + " " + ended.end()
            : "record " + name);
  }

  private void dial(SchedulerEffect.Dial award) {
    dials.add(award);
    story.add(
        "dial #%d worker %d"
            .formatted(award.attempt().number(), SchedulerFixture.number(award.worker())));
  }

  private void conclude(Outcome end, @Nullable Content content) {
    assertThat(outcome).as("a job has one outcome").isNull();
    outcome = end;
    result = content;
    story.add("conclude " + end.status());
  }

  private void carryOut(SchedulerEffect effect) {
    switch (effect) {
      case SchedulerEffect.Write write -> {
        if (write.event() instanceof JobEvent.Concluded end) {
          conclude(end.outcome(), write.result());
        } else {
          record(write.event());
        }
        latestWrite = write.write();
        if (!isDiskSlow) {
          attempts.writeAhead.stored(latestWrite);
        }
      }
      case SchedulerEffect.Dial award -> dial(award);
      case SchedulerEffect.SendPayload(var id, var _) -> story.add("payload #" + id.number());
      case SchedulerEffect.AbandonAttempt(var id, var _) -> story.add("abandon #" + id.number());
      case SchedulerEffect.AcknowledgeResult(var id) -> story.add("acknowledge #" + id.number());
      default -> {}
    }
  }
}
