package io.grapevine.network;

import static io.grapevine.network.wire.WireFields.require;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.GossipService;
import io.grapevine.network.wire.AnnouncementCodec;
import io.grapevine.network.wire.OfferCodec;
import io.grapevine.network.wire.OutcomeCodec;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/** Receives offers, outcomes and announcements, and rejects invalid ones. */
final class GossipSubscriber {
  /** How long a requester's addresses are remembered, so that a bid can be sent to it. */
  private static final Duration ADDRESS_LIFE = Duration.ofMinutes(10);

  private final NetworkContext context;

  GossipSubscriber(NetworkContext context) {
    this.context = context;
  }

  /**
   * Subscribes to offers of the given work types and to announcements, and also to outcomes if this
   * peer keeps a ledger.
   */
  void start(Set<WorkType> workTypes) {
    GossipService gossip = context.network().gossip();
    for (WorkType type : workTypes) {
      gossip.subscribe(
          Topics.offers(type),
          (author, message) -> {
            Offer offer = offer(type, author, message);
            return context.config().permissions().isRestricted(author)
                ? () -> {}
                : () -> context.events().offerHeard(offer);
          });
    }
    if (context.config().keepsLedger()) {
      gossip.subscribe(
          Topics.OUTCOMES,
          (author, message) -> {
            OutcomeEnvelope outcomes = OutcomeCodec.open(message);
            return context.config().permissions().isRestricted(author)
                ? () -> {}
                : () -> context.events().outcomesHeard(outcomes);
          });
      // Worker-only peers do not relay outcomes, so peers with a ledger must connect to each other.
      context.network().discovery().ifPresent(discovery -> discovery.want(Topics.OUTCOMES));
    }
    gossip.subscribe(
        Topics.PEERS,
        (author, message) -> {
          AnnouncementCodec.Decoded decoded = AnnouncementCodec.decode(message, author);
          return () -> {
            context
                .events()
                .announcementHeard(
                    context.config().permissions().permitted(decoded.announcement()));
            discover(decoded);
          };
        });
  }

  private void discover(AnnouncementCodec.Decoded decoded) {
    PeerRecord signed = decoded.peerRecord();
    if (signed != null) {
      Set<String> topics =
          decoded.announcement().workTypes().stream()
              .map(Topics::offers)
              .collect(Collectors.toCollection(HashSet::new));
      if (decoded.announcement().capabilities().contains(Announcement.LEDGER)) {
        topics.add(Topics.OUTCOMES);
      }
      context.network().discovery().ifPresent(discovery -> discovery.announced(signed, topics));
    }
  }

  private Offer offer(WorkType type, PeerId author, byte[] message) throws MalformedException {
    OfferCodec.Decoded decoded = OfferCodec.decode(message);
    Offer offer = decoded.offer();
    require(offer.requester().equals(author), "the offer's requester is not the message author");
    require(offer.type().equals(type), "the offer is on the topic of another type");
    if (decoded.requesterRecord().size() > 0 && !context.host().isConnected(author)) {
      PeerRecord peerRecord = PeerRecord.open(decoded.requesterRecord().array());
      require(
          peerRecord.peerId().equals(author), "the peer record does not belong to the requester");
      context.host().remember(peerRecord, ADDRESS_LIFE);
    }
    return offer;
  }
}
