package io.grapevine.network;

import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.network.wire.AnnouncementCodec;
import io.grapevine.network.wire.OfferCodec;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes offers, outcomes and announcements. Signatures dominate the cost of gossip, both here
 * and at every peer that verifies them. Signing therefore runs on virtual threads, and outcomes are
 * batched into one message.
 */
final class GossipPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(GossipPublisher.class);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  private static final long MIN_OUTCOME_MILLIS = 500;
  private static final long MAX_OUTCOME_MILLIS = 2_000;
  private static final long MILLIS_PER_OUTCOME = 50;

  private final NetworkContext context;
  private final Set<WorkType> ownTypes;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("grapevine-gossip-", 0).factory());

  private final Coalescer<Outcome> outcomes =
      new Coalescer<>(threads, GossipPublisher::intervalAfter, this::publishOutcomes);
  private final Coalescer<Announcement> announcements =
      new Coalescer<>(threads, _ -> Duration.ZERO, this::publishAnnouncements);

  GossipPublisher(NetworkContext context, Set<WorkType> ownTypes) {
    this.context = context;
    this.ownTypes = ownTypes;
  }

  /**
   * Returns how long to collect outcomes after publishing a batch of the given size. For each
   * receiving peer, the overhead of an envelope is about that of a hundred outcomes, and no client
   * waits for outcomes to be published. The interval therefore grows once more than 20 jobs finish
   * per second. After an idle interval, an outcome is published immediately.
   */
  static Duration intervalAfter(int outcomes) {
    return Duration.ofMillis(
        Math.clamp(outcomes * MILLIS_PER_OUTCOME, MIN_OUTCOME_MILLIS, MAX_OUTCOME_MILLIS));
  }

  /**
   * Publishes an offer, also to the local worker, and reports the number of recipients to the
   * scheduler.
   */
  void publish(Offer offer) {
    try {
      threads.execute(() -> publishNow(offer));
    } catch (RejectedExecutionException closed) {
      LOG.debug("Offer {} was not published, because this peer is shutting down", offer.id());
    }
  }

  /** Queues an outcome to be signed, delivered locally and published. */
  void publish(Outcome outcome) {
    if (!outcomes.add(outcome)) {
      LOG.warn("The outcome of job {} was not published: the outcome queue is full", outcome.job());
    }
  }

  void publish(Announcement announcement) {
    announcements.add(
        context.config().keepsLedger()
            ? announcement.withCapabilities(List.of(Announcement.LEDGER))
            : announcement);
  }

  /** Flushes the pending messages, waiting at most {@link #CLOSE_LIMIT}. */
  void close() {
    outcomes.disableDelay();
    threads.shutdown();
    try {
      if (!threads.awaitTermination(CLOSE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        threads.shutdownNow();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      threads.shutdownNow();
    }
  }

  private void publishNow(Offer offer) {
    int own = ownTypes.contains(offer.type()) ? 1 : 0;
    int recipients = own;
    int subscribers = own;
    if (own == 1) {
      context.events().offerHeard(offer);
    }
    String topic = Topics.offers(offer.type());
    context.network().discovery().ifPresent(discovery -> discovery.wantBriefly(topic));
    try {
      byte[] message = OfferCodec.encode(offer, context.host().signedRecord().encoded());
      recipients += context.network().gossip().publish(topic, message);
      subscribers += context.network().gossip().subscribers(topic).size();
    } catch (IllegalStateException failure) {
      LOG.warn("Could not publish an offer for work type {}", offer.type(), failure);
    }
    context
        .events()
        .schedulerEvent(
            new SchedulerEvent.OfferPublished(
                offer.id(), recipients, Math.max(recipients, subscribers)));
  }

  private void publishOutcomes(List<Outcome> batch) {
    for (OutcomeEnvelope envelope : OutcomeCodec.seal(context.host().keyPair(), batch)) {
      context.events().outcomesHeard(envelope);
      context.network().gossip().publish(Topics.OUTCOMES, envelope.signed().array());
    }
  }

  private void publishAnnouncements(List<Announcement> batch) {
    byte[] message =
        AnnouncementCodec.encode(batch.getLast(), context.host().signedRecord().encoded());
    context.network().gossip().publish(Topics.PEERS, message);
  }
}
