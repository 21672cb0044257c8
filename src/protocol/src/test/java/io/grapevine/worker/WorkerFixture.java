package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.usage;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Priority;
import io.grapevine.job.Progress;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.testing.WorkerSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A worker in virtual time, with a method for each event. Requesters, jobs and attempts are
 * numbers; {@link #REQUESTER} is meant if no requester is given. Each effect is one short line.
 */
final class WorkerFixture {
  static final int REQUESTER = 100;

  /** Another requester. */
  static final int OTHER = 7;

  static final WorkType SCRAPE = new WorkType("web-scrape");
  static final Duration LEASE = Duration.ofSeconds(6);
  static final Duration TIME_LEFT = Duration.ofSeconds(30);
  static final Content PAYLOAD = content("payload");
  static final Content RESULT = content("result");

  /** After this time a slot that is not used can be taken back. */
  static final Duration AWARD_TIME = Duration.ofMillis(250);

  final Worker worker;
  final WorkerConfig config;
  Instant now = START;

  /** The latest reservation of each requester for each type. */
  private final Map<Asked, ReservationId> reservations = new LinkedHashMap<>();

  /** The latest award of each attempt. */
  private final Map<Named, Assignment> awarded = new LinkedHashMap<>();

  /** The types of the offers, by their ids. */
  private final Map<Long, WorkType> types = new LinkedHashMap<>();

  private List<WorkerEffect> last = List.of();
  private long offers;

  private record Asked(PeerId requester, WorkType type) {}

  private record Named(PeerId requester, AttemptId attempt) {}

  WorkerFixture(WorkerConfig config) {
    this(config, 1);
  }

  /**
   * A worker after a restart.
   *
   * @param life differs for each start
   */
  WorkerFixture(WorkerConfig config, int life) {
    this.config = config;
    worker = new Worker(peer(1), config, Randomised.ofSeed(life));
  }

  /** Settings with a fixed number of slots for echo, and one for scraping. */
  static WorkerSettings settings(int slots) {
    return Settings.worker(Map.of(ECHO, slots, SCRAPE, 1));
  }

  static WorkerFixture withSlots(int slots) {
    return new WorkerFixture(settings(slots).config());
  }

  /** A worker of one slot, at which attempt 1 of job 1 runs. */
  static WorkerFixture running() {
    return withSlots(1).offer(1).start(1);
  }

  WorkerFixture send(WorkerEvent event) {
    last = worker.handle(event, now);
    for (WorkerEffect effect : last) {
      if (effect instanceof WorkerEffect.SendBid(PeerId requester, Bid bid)) {
        reservations.put(new Asked(requester, typeOf(bid)), bid.reservation());
      }
    }
    return this;
  }

  // Offers

  private WorkType typeOf(Bid bid) {
    return types.getOrDefault(bid.offer(), ECHO);
  }

  /** The requester has this many waiting jobs. */
  WorkerFixture offer(int jobs) {
    return offer(REQUESTER, jobs);
  }

  WorkerFixture offer(int requester, int jobs) {
    return offer(requester, ECHO, jobs);
  }

  WorkerFixture offer(int requester, WorkType type, int jobs) {
    return offer(offerOf(requester, type, jobs, List.of()), Readiness.READY);
  }

  WorkerFixture offer(List<Requirement> requirements, Readiness readiness) {
    return offer(offerOf(REQUESTER, ECHO, 1, requirements), readiness);
  }

  WorkerFixture offer(Offer offer, Readiness readiness) {
    types.put(offer.id(), offer.type());
    return send(new WorkerEvent.OfferReceived(offer, 0.5, Double.NaN, readiness));
  }

  Offer offerOf(int requester, WorkType type, int jobs, List<Requirement> requirements) {
    return new Offer(
        ++offers, type, peer(requester), jobs, Priority.NORMAL, Sample.ALL, requirements, Set.of());
  }

  /** The id of the latest offer. */
  long latestOffer() {
    return offers;
  }

  // Awards

  /** Attempt 1 of a job is awarded, and no other job waits. */
  WorkerFixture award(int job) {
    return award(job, 1);
  }

  WorkerFixture award(int job, int attempt) {
    return award(REQUESTER, job, attempt, ECHO, 0);
  }

  /**
   * An award on the latest bid for this requester and type.
   *
   * @param waiting further jobs that wait at the requester
   */
  WorkerFixture award(int requester, int job, int attempt, WorkType type, int waiting) {
    Assignment assignment = assign(requester, job, attempt, type);
    return send(award(assignment, type, waiting, TIME_LEFT, LEASE));
  }

  WorkerFixture award(int job, Duration timeLeft, Duration lease) {
    return send(award(assign(REQUESTER, job, 1, ECHO), ECHO, 0, timeLeft, lease));
  }

  /** Attempt 1 of a short job is awarded, which may wait here for a slot. */
  WorkerFixture hold(int job) {
    return hold(job, PAYLOAD.size(), TIME_LEFT);
  }

  WorkerFixture hold(int job, long payloadSize, Duration timeLeft) {
    return hold(job, payloadSize, timeLeft, 100);
  }

  WorkerFixture hold(int job, long payloadSize, Duration timeLeft, int waiting) {
    Assignment assignment = assign(REQUESTER, job, 1, ECHO);
    return send(
        new WorkerEvent.AwardReceived(
            assignment,
            ECHO,
            waiting,
            payloadSize,
            PAYLOAD.digest(),
            timeLeft,
            LEASE,
            null,
            true,
            1,
            Map.of(),
            false));
  }

  /** The assignment of an attempt on the latest bid. */
  Assignment assign(int requester, int job, int attempt, WorkType type) {
    AttemptId id = new AttemptId(job(job), attempt);
    Assignment assignment = new Assignment(peer(requester), id, reservation(requester, type));
    awarded.put(new Named(peer(requester), id), assignment);
    return assignment;
  }

  static WorkerEvent.AwardReceived award(
      Assignment assignment, WorkType type, int waiting, Duration timeLeft, Duration lease) {
    return new WorkerEvent.AwardReceived(
        assignment,
        type,
        waiting,
        PAYLOAD.size(),
        PAYLOAD.digest(),
        timeLeft,
        lease,
        null,
        false,
        1,
        Map.of(),
        false);
  }

  /** The latest reservation; none if the worker did not bid. */
  ReservationId reservation(int requester, WorkType type) {
    return reservations.getOrDefault(new Asked(peer(requester), type), ReservationId.NONE);
  }

  /** Attempt 1 of a job is awarded, and its payload comes. */
  WorkerFixture start(int job) {
    return award(job).payload(job, 1);
  }

  /** The same for any requester, with so many further jobs that wait there. */
  WorkerFixture start(int requester, int job, WorkType type, int waiting) {
    award(requester, job, 1, type, waiting);
    return send(new WorkerEvent.PayloadReceived(assignment(requester, job, 1), PAYLOAD));
  }

  WorkerFixture payload(int job, int attempt) {
    return payload(job, attempt, PAYLOAD);
  }

  WorkerFixture payload(int job, int attempt, Content payload) {
    return send(new WorkerEvent.PayloadReceived(assignment(job, attempt), payload));
  }

  // Runs

  WorkerFixture progress(int job, int attempt, int percent) {
    return send(new WorkerEvent.ProgressMade(assignment(job, attempt), new Progress(percent, "")));
  }

  WorkerFixture completed(int job) {
    return completed(REQUESTER, job);
  }

  WorkerFixture completed(int requester, int job) {
    Assignment assignment = assignment(requester, job, 1);
    return send(new WorkerEvent.RunCompleted(assignment, RESULT, usage(RESULT)));
  }

  WorkerFixture failed(int job) {
    Failure failure = Failure.transientFailure(FailureCode.WORK_FAILED, "it broke");
    return send(new WorkerEvent.RunFailed(assignment(job, 1), failure));
  }

  WorkerFixture cancelled(int job) {
    return send(new WorkerEvent.CancelReceived(assignment(job, 1)));
  }

  WorkerFixture lost(int job) {
    return send(new WorkerEvent.RequesterLost(assignment(job, 1)));
  }

  WorkerFixture acknowledged(int job) {
    return send(new WorkerEvent.ResultAcknowledged(assignment(job, 1)));
  }

  WorkerFixture drain() {
    return send(new WorkerEvent.DrainRequested());
  }

  WorkerFixture stop() {
    return send(new WorkerEvent.StopRequested());
  }

  // Time

  /** Time passes, and the timer goes off. */
  WorkerFixture after(Duration wait) {
    now = now.plus(wait);
    return send(new WorkerEvent.DeadlineReached());
  }

  /** The timer goes off at the instant for which it was set. */
  WorkerFixture whenDue() {
    now = worker.nextDeadline().orElseThrow();
    return send(new WorkerEvent.DeadlineReached());
  }

  // Answers

  /** The latest award of an attempt. */
  Assignment assignment(int job, int attempt) {
    return assignment(REQUESTER, job, attempt);
  }

  Assignment assignment(int requester, int job, int attempt) {
    AttemptId id = new AttemptId(job(job), attempt);
    return awarded.getOrDefault(
        new Named(peer(requester), id), new Assignment(peer(requester), id, ReservationId.NONE));
  }

  /** An assignment from before a restart. */
  static Assignment former(int job) {
    return new Assignment(peer(REQUESTER), new AttemptId(job(job), 1), ReservationId.NONE);
  }

  /** Slots that are held for requesters and not in use. */
  int held() {
    return worker.load(0, 0, _ -> false).reserved();
  }

  /** Attempts that use a slot. */
  int runs() {
    return worker.load(0, 0, _ -> false).running();
  }

  /** The only effect of this kind that the latest event had. */
  <T extends WorkerEffect> T only(Class<T> kind) {
    List<T> found = new ArrayList<>();
    last.stream().filter(kind::isInstance).map(kind::cast).forEach(found::add);
    if (found.size() != 1) {
      throw new AssertionError("not one " + kind.getSimpleName() + ": " + last);
    }
    return found.getFirst();
  }

  Bid bid() {
    return only(WorkerEffect.SendBid.class).bid();
  }

  /** The effects of the latest event without its reports. */
  List<String> lines() {
    return last.stream()
        .filter(effect -> !(effect instanceof WorkerEffect.Report))
        .map(WorkerFixture::line)
        .toList();
  }

  /** The reports of the latest event. */
  List<WorkerReport> reports() {
    return last.stream()
        .filter(WorkerEffect.Report.class::isInstance)
        .map(effect -> ((WorkerEffect.Report) effect).report())
        .toList();
  }

  /** The effects of the latest event. */
  List<WorkerEffect> effects() {
    return last;
  }

  private static String line(WorkerEffect effect) {
    return switch (effect) {
      case WorkerEffect.SendBid(PeerId requester, Bid bid) ->
          "bid %d for %s".formatted(bid.slots(), name(requester));
      case WorkerEffect.SendRefusal refusal -> "refuse " + refusal.refusal().reason();
      case WorkerEffect.ConfirmAward confirm -> "confirm " + name(confirm.assignment());
      case WorkerEffect.DeclineAward decline ->
          "decline " + name(decline.assignment()) + " " + decline.reason();
      case WorkerEffect.StartRun start -> "start " + name(start.assignment());
      case WorkerEffect.StopRun stop -> "stop " + name(stop.assignment());
      case WorkerEffect.AnnounceStop stop -> "announce stop " + name(stop.assignment());
      case WorkerEffect.CheckAttempt check -> "check " + name(check.assignment());
      case WorkerEffect.SendHeartbeat heartbeat ->
          "heartbeat " + name(heartbeat.assignment()) + percent(heartbeat);
      case WorkerEffect.SendResult result ->
          "result " + name(result.assignment()) + slot(result.slotFor());
      case WorkerEffect.SendFailure failure ->
          "failure "
              + name(failure.assignment())
              + " "
              + failure.failure().code()
              + (failure.started() ? "" : ", not started")
              + slot(failure.slotFor());
      case WorkerEffect.StoreResult store -> "store " + name(store.about().assignment());
      case WorkerEffect.LoadResult load -> "load " + name(load.assignment());
      case WorkerEffect.DeleteResult delete -> "delete " + name(delete.assignment());
      case WorkerEffect.Report report -> report.report().toString();
    };
  }

  private static String slot(Duration slotFor) {
    return slotFor.isPositive() ? " and keep the slot" : "";
  }

  private static String percent(WorkerEffect.SendHeartbeat heartbeat) {
    Progress progress = heartbeat.progress();
    return progress == null ? "" : " at " + progress.percent();
  }

  /** The job's number, and that of the attempt if it is not the first. */
  private static String name(Assignment assignment) {
    long job = assignment.attempt().job().value().getLeastSignificantBits() & 0xffff_ffffL;
    int attempt = assignment.attempt().number();
    return "#" + job + (attempt == 1 ? "" : "." + attempt);
  }

  private static String name(PeerId requester) {
    return requester.equals(peer(REQUESTER)) ? "100" : "another";
  }
}
