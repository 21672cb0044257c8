package io.grapevine.simulation;

import static java.util.Collections.nCopies;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.fuzz.TestKeys;
import io.grapevine.libp2p.gossip.MessageSigner;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.AnnouncementCodec;
import io.grapevine.network.wire.BidCodec;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.network.wire.OfferCodec;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.network.wire.WorkCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.SignedReceipts;
import io.grapevine.worker.WorkerEffect;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The sizes of messages in bytes, as the production's codecs encode them. Payloads, results and the
 * framing of Yamux, Noise and TCP are left out. Signatures have a fixed length, so a few are made
 * once and used for all messages. Each message is counted with a frame of its own, which is the
 * worst case.
 */
final class MessageSizes {
  private static final Bytes NO_RECEIPTS = Bytes.wrap(new byte[0]);

  private final KeyPair keys = TestKeys.pair(1);
  private final Content content = JobSamples.content("done");
  private final byte[] peerRecord =
      new PeerRecord(
              keys.peerId(), 1, nCopies(2, Multiaddr.ofTcp(InetAddress.getLoopbackAddress(), 4001)))
          .seal(keys)
          .encoded();
  private final Receipt receipt = receipt(keys, 1);
  private final String submitter = "ada";

  /** What GossipSub adds to a message, apart from its topic. */
  private final int gossipHeader = new MessageSigner(keys).sign(1, "t", new byte[200]).size() - 201;

  private final int firstOutcome = envelope(receipt);
  private final int ofOneWorker = envelope(receipt, receipt(keys, 2));
  private final int ofTwoWorkers = envelope(receipt, receipt(TestKeys.pair(2), 2));

  /** The attributes that a usual machine states in its bids and announcements. */
  static Attributes attributes(PeerId peer, int cores) {
    return Attributes.of(
        Map.of(
            "name", peer.toString(),
            "cpus", Integer.toString(cores),
            "memory-mb", "16384",
            "os", "linux",
            "arch", "amd64"));
  }

  int offer(Offer offer) {
    return gossiped(Topics.offers(offer.type()), OfferCodec.encode(offer, peerRecord).length);
  }

  /** A message of gossip with one outcome. */
  int firstOutcome() {
    return firstOutcome;
  }

  /** What a further outcome adds to a message; less if its worker is in that message already. */
  int furtherOutcome(boolean isNewWorker) {
    return (isNewWorker ? ofTwoWorkers : ofOneWorker) - firstOutcome;
  }

  private int envelope(Receipt... receipts) {
    List<Outcome> outcomes =
        Stream.of(receipts)
            .map(
                each ->
                    new Outcome(
                        each.attempt().job(),
                        SpreadWorld.COMPUTE,
                        JobStatus.SUCCEEDED,
                        keys.peerId(),
                        each.worker(),
                        1,
                        null,
                        each))
            .toList();
    return gossiped(
        Topics.OUTCOMES, OutcomeCodec.seal(keys, outcomes).getFirst().signed().array().length);
  }

  private Receipt receipt(KeyPair worker, int job) {
    return SignedReceipts.seal(
        worker,
        new AttemptId(JobSamples.job(job), 1),
        keys.peerId(),
        content.digest(),
        new Usage(Duration.ofSeconds(4), 1_024, 1_024));
  }

  int announcement() {
    Announcement announcement =
        JobSamples.announcement(
            keys.peerId(),
            "machine-0042",
            new TreeSet<>(Set.of(SpreadWorld.COMPUTE)),
            JobSamples.load(1),
            "1.0.0",
            attributes(keys.peerId(), 8));
    return gossiped(Topics.PEERS, AnnouncementCodec.encode(announcement, peerRecord).length);
  }

  private int gossiped(String topic, int bytes) {
    return gossipHeader + topic.length() + bytes;
  }

  /** The frame that a requester sends to a worker for this effect; 0 if there is none. */
  int frame(SchedulerEffect effect) {
    return switch (effect) {
      case SchedulerEffect.Dial dial ->
          frame(
              new WorkMessage.Award(
                  dial.attempt(),
                  dial.reservation(),
                  dial.credential(),
                  dial.job().type(),
                  dial.job().payload().size(),
                  content.digest(),
                  Bytes.wrap(content.digest().toBytes()),
                  dial.timeLeft(),
                  dial.lease(),
                  dial.waiting(),
                  submitter,
                  dial.mayWait(),
                  0,
                  Map.of(),
                  dial.mayRetry()));
      case SchedulerEffect.SendPayload _ ->
          frame(new WorkMessage.Payload(Content.JSON, 1_024, 0, null));
      case SchedulerEffect.AcknowledgeResult _ -> frame(new WorkMessage.Acknowledgement());
      case SchedulerEffect.AbandonAttempt it -> frame(new WorkMessage.Cancel(it.reason().name()));
      default -> 0;
    };
  }

  /** The frame that a worker sends to a requester for this effect; 0 if there is none. */
  int frame(WorkerEffect effect) {
    return switch (effect) {
      case WorkerEffect.SendBid it -> frame(BidCodec.encode(new BidMessage.Placed(it.bid())));
      case WorkerEffect.SendRefusal it ->
          frame(BidCodec.encode(new BidMessage.Refused(it.refusal())));
      case WorkerEffect.ConfirmAward _ -> frame(new WorkMessage.Confirmation(false));
      case WorkerEffect.DeclineAward it -> frame(new WorkMessage.Decline(it.reason(), it.detail()));
      case WorkerEffect.SendHeartbeat it ->
          it.progress() == null
              ? frame(List.of(), NO_RECEIPTS)
              : frame(new WorkMessage.Progressed(it.progress()));
      case WorkerEffect.SendFailure it ->
          frame(new WorkMessage.WorkFailure(it.failure(), it.started(), it.slotFor()));
      case WorkerEffect.SendResult it ->
          frame(
              List.of(new WorkMessage.Result(Content.JSON, 1_024, 0, it.slotFor())),
              receipt.envelope());
      default -> 0;
    };
  }

  private static int frame(WorkMessage message) {
    return frame(List.of(message), NO_RECEIPTS);
  }

  private static int frame(List<WorkMessage> messages, Bytes receipts) {
    var parts = messages.stream().map(message -> new WorkMessage.Part(1, message)).toList();
    return frame(WorkCodec.encode(new WorkMessage.Frame(parts, receipts)));
  }

  private static int frame(byte[] encoded) {
    return LengthPrefixed.frame(encoded).length;
  }
}
