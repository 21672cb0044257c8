package io.grapevine.network;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.StreamHandler;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.PubSub;
import io.grapevine.libp2p.pubsub.PubSubObserver;
import io.grapevine.network.wire.BidCodec;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.network.wire.OfferCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A peer that speaks the protocol by hand, well or badly. */
public final class RawPeer implements AutoCloseable {
  private static final Bytes DIGEST_KEY = Bytes.wrap(new byte[Digest.SIZE_BYTES]);

  /** The reservation of no bid. */
  static final ReservationId NEVER_BID = new ReservationId(7);

  public final Host host = Networks.host();
  final PubSub pubSub = PubSub.start(host, GossipConfig.DEFAULT, PubSubObserver.NOOP);
  final BlockingQueue<BidMessage> bids = new LinkedBlockingQueue<>();
  final RawFiles files = new RawFiles(this);

  public RawPeer() throws IOException {}

  public PeerId id() {
    return host.peerId();
  }

  /** Collects the bids that come. */
  void collectBids() {
    serve(
        Topics.BID_PROTOCOL,
        stream -> {
          while (true) {
            byte[] frame = LengthPrefixed.read(stream.input(), BidCodec.MAX_FRAME);
            bids.add(BidCodec.decode(frame, stream.remotePeer()));
          }
        });
  }

  BidMessage bid() throws InterruptedException {
    BidMessage bid = bids.poll(10, TimeUnit.SECONDS);
    if (bid == null) {
      throw new AssertionError("no bid came in time");
    }
    return bid;
  }

  public void serve(String protocol, StreamHandler handler) {
    host.register(new ProtocolBinding(protocol, 16, handler));
  }

  /** Answers each offer of the topic with the best of all bids. */
  void bidForEverything() {
    pubSub.subscribe(
        Topics.offers(ScriptedRunner.ECHO),
        (_, message) -> () -> Thread.startVirtualThread(() -> bidFor(message)));
  }

  Stream open(PeerId peer, String protocol) throws IOException {
    return host.open(peer, List.of(protocol), Duration.ofSeconds(5));
  }

  /** Connects with a peer and opens a stream. */
  Stream open(PeerNetwork peer, String protocol) throws IOException {
    host.connect(peer.host().peerId(), peer.host().addresses(), Duration.ofSeconds(5));
    return open(peer.host().peerId(), protocol);
  }

  WorkMessage.Award award(
      AttemptId attempt, ReservationId reservation, long payloadSize, Content payload) {
    return award(attempt, reservation, payloadSize, payload, null);
  }

  WorkMessage.Award award(
      AttemptId attempt,
      ReservationId reservation,
      long payloadSize,
      Content payload,
      @Nullable String submitter) {
    return new WorkMessage.Award(
        attempt,
        reservation,
        JobSamples.credential(id()),
        ScriptedRunner.ECHO,
        payloadSize,
        payload.fingerprint(),
        DIGEST_KEY,
        Duration.ofSeconds(30),
        Duration.ofSeconds(5),
        0,
        submitter,
        false,
        0,
        Map.of(),
        false);
  }

  private void bidFor(byte[] message) {
    try {
      Offer offer = OfferCodec.decode(message).offer();
      try (Stream stream = open(offer.requester(), Topics.BID_PROTOCOL)) {
        Bid bid =
            new Bid(
                offer.id(),
                id(),
                NEVER_BID,
                1,
                null,
                Duration.ofSeconds(3),
                1 << 20,
                new Load(0, 1, 1_000, 0, 0),
                Duration.ofMillis(1),
                Attributes.NONE,
                null);
        stream.output().write(LengthPrefixed.frame(BidCodec.encode(new BidMessage.Placed(bid))));
        stream.output().flush();
      }
    } catch (IOException failure) {
      throw new AssertionError("the bid could not be placed", failure);
    }
  }

  @Override
  public void close() {
    files.close();
    pubSub.close();
    host.close();
  }
}
