package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.dispatch.Backlog;
import io.grapevine.scheduler.dispatch.Dispatcher;
import io.grapevine.scheduler.dispatch.Matching;
import io.grapevine.scheduler.dispatch.OfferPlanner;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DispatcherTest {
  private final SchedulerConfig config = Settings.scheduler(peer(100));
  private final JobQueue queue = new JobQueue(config.queue());
  private final Effects effects = new Effects(1);
  private final Set<Kind> unannounced = new HashSet<>();
  private final Map<JobId, JobSpec> others = new HashMap<>();
  private final JobSpec job = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
  private final Market market = new Market(_ -> 3_200, queue.fairQueue(), effects);
  private @Nullable OfferPlanner offers;

  @Test
  void kindsWithoutWaitingJobsAreForgottenWhenThereAreMany() {
    var _ = dispatcher(job);
    WorkerRegistry waiting = market.registry(Kind.of(job));
    WorkerRegistry idle = market.registry(kind(0));

    for (int number = 1; number < 3 * Market.MAX_KINDS; number++) {
      market.registry(kind(number));
    }

    assertThat(market.registry(Kind.of(job))).isSameAs(waiting);
    assertThat(market.registry(kind(0))).isNotSameAs(idle);
  }

  @Test
  void kindsWithWaitingJobsAreAllKept() {
    var _ = dispatcher(job);
    List<WorkerRegistry> registries = new ArrayList<>();
    for (int number = 2; number < 2 * Market.MAX_KINDS; number++) {
      waits(number);
      registries.add(market.registry(kind(number)));
    }

    for (int number = 2; number < 2 * Market.MAX_KINDS; number++) {
      assertThat(market.registry(kind(number))).isSameAs(registries.get(number - 2));
    }
  }

  @Test
  void offersWaitWhileEarlierOnesAreNotPublished() {
    Dispatcher dispatcher = dispatcher(job);
    IntStream.range(2, 200).forEach(this::waits);
    long last = offer(dispatcher, START).id();

    dispatcher.dispatch(START.plusSeconds(3));
    assertThat(effects.take()).isEmpty();
    requireNonNull(offers).published(last, 1, 1);
    dispatcher.changed();
    dispatcher.dispatch(START.plusSeconds(3));
    assertThat(effects.take()).isNotEmpty();
    dispatcher.dispatch(START.plusSeconds(20));
    assertThat(effects.take()).as("the other reports are lost").isNotEmpty();
  }

  @Test
  void namedWorkersAreAllAsked() {
    JobOptions named = job.options().toBuilder().workers(Set.of(peer(7))).build();
    Offer offer =
        offer(
            dispatcher(new JobSpec(job.id(), job.type(), job.payload(), named, null, "ada")),
            START);

    assertThat(offer.sample()).isEqualTo(Sample.ALL);
    assertThat(offer.workers()).containsExactly(peer(7));
  }

  @Test
  void workersOutsideTheRotatingSampleAreEventuallyForgotten() {
    Dispatcher dispatcher = dispatcher(job);
    Offer first = offer(dispatcher, START);
    List<PeerId> workers =
        IntStream.range(0, 3_200)
            .mapToObj(JobSamples::peer)
            .filter(first.sample()::includes)
            .toList();
    for (PeerId worker : workers) {
      requireNonNull(offers)
          .refusalReceived(new Refusal(first.id(), worker, RefusalReason.BUSY, ""), START);
    }

    assertThat(offer(dispatcher, START.plusSeconds(1)).sample().start())
        .isEqualTo(first.sample().start() + 100);
    assertThat(market.registry(Kind.of(job)).workers()).hasSameSizeAs(workers);
    offer(dispatcher, START.plusSeconds(2_000));
    assertThat(market.registry(Kind.of(job)).workers()).isEmpty();
  }

  @Test
  void answerToAnUnknownOfferIsIgnored() {
    Dispatcher dispatcher = dispatcher(job);
    requireNonNull(offers)
        .bidReceived(SchedulerFixture.bid(offer(dispatcher, START).id() + 1, 1, 1), START);
    assertThat(market.registry(Kind.of(job)).workers()).isEmpty();
  }

  @Test
  void idsOfOffersGrowEvenIfTheClockIsSetBack() {
    Dispatcher dispatcher = dispatcher(job);
    long first = offer(dispatcher, START).id();
    // Another kind is not held up by the pause between two offers.
    waits(2);

    assertThat(offer(dispatcher, START.minusSeconds(9)).id()).isGreaterThan(first);
  }

  @Test
  void announcedKindDoesNotQueueBehindThousandsOfUnannouncedOnes() {
    Dispatcher dispatcher = dispatcher(job);
    for (int number = 2; number < 3_000; number++) {
      unannounced.add(kind(number));
      waits(number);
    }
    dispatcher.changed();
    dispatcher.dispatch(START);
    for (SchedulerEffect effect : effects.take()) {
      requireNonNull(offers).published(((SchedulerEffect.PublishOffer) effect).offer().id(), 1, 1);
    }
    waits(3_000);
    dispatcher.changed();

    dispatcher.dispatch(START);

    assertThat(effects.take())
        .extracting(effect -> ((SchedulerEffect.PublishOffer) effect).offer().type())
        .contains(kind(3_000).type());
  }

  /** A job of the kind with this number waits. */
  private void waits(int number) {
    JobId id = JobSamples.spec(number, 3, Delivery.AT_LEAST_ONCE).id();
    JobSpec other = new JobSpec(id, kind(number).type(), job.payload(), job.options(), null, "ada");
    others.put(id, other);
    queue.enter(other);
    queue.await(id, KindQueue.of(other));
  }

  /** This job waits, in a network of thousands of workers. */
  private Dispatcher dispatcher(JobSpec waiting) {
    queue.enter(waiting);
    queue.await(waiting.id(), KindQueue.of(waiting));
    Function<JobId, WaitingJob> jobs = id -> () -> others.getOrDefault(id, waiting);
    offers =
        new OfferPlanner(
            config.self(),
            market,
            kind -> !unannounced.contains(kind),
            queue.fairQueue(),
            effects,
            jobs);
    return new Dispatcher(
        config.self(),
        market,
        offers,
        queue,
        new Backlog(queue, effects),
        new Matching(config.policy(), _ -> 0),
        jobs,
        (_, _) -> {},
        Randomised.ofSeed(1));
  }

  private Offer offer(Dispatcher dispatcher, Instant now) {
    dispatcher.changed();
    dispatcher.dispatch(now);
    return ((SchedulerEffect.PublishOffer) effects.take().getLast()).offer();
  }

  private static Kind kind(int number) {
    return new Kind(new WorkType("type-" + number), List.of());
  }
}
