package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Priority;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Encodes and decodes the offers that requesters gossip. */
public final class OfferCodec {
  /** Maximum message size, in bytes. */
  static final int MAX_BYTES = 16 << 10;

  private static final List<Priority> PRIORITIES =
      List.of(Priority.LOW, Priority.NORMAL, Priority.HIGH);

  private OfferCodec() {}

  /**
   * A decoded offer message.
   *
   * @param requesterRecord the requester's signed peer record, not yet verified; may be empty
   */
  public record Decoded(Offer offer, Bytes requesterRecord) {}

  /** Encodes an offer with the signed peer record of its requester. */
  public static byte[] encode(Offer offer, byte[] requesterRecord) {
    return io.grapevine.network.wire.Offer.newBuilder()
        .setId(offer.id())
        .setWorkType(offer.type().name())
        .setRequester(WireFields.peerId(offer.requester()))
        .setJobs(offer.jobs())
        .setPriority(PRIORITIES.indexOf(offer.priority()) - 1)
        .setSampleStart(offer.sample().start())
        .setSampleWidth(offer.sample().width())
        .setRefusalWidth(offer.sample().refusalWidth())
        .addAllRequirements(WireFields.requirements(offer.requirements()))
        .addAllWorkers(offer.workers().stream().map(WireFields::peerId).toList())
        .setRequesterRecord(ByteString.copyFrom(requesterRecord))
        .build()
        .toByteArray();
  }

  /**
   * Decodes a message.
   *
   * @throws MalformedException if the offer is invalid
   */
  public static Decoded decode(byte[] encoded) throws MalformedException {
    require(encoded.length <= MAX_BYTES, "offer is longer than " + MAX_BYTES + " bytes");
    var offer = WireFields.parse(io.grapevine.network.wire.Offer.parser(), encoded);
    ByteString requesterRecord = offer.getRequesterRecord();
    require(requesterRecord.size() <= SignedEnvelope.MAX_BYTES, "peer record is too long");
    require(
        offer.getRequirementsCount() <= Requirements.MAX_COUNT
            && offer.getWorkersCount() <= JobOptions.MAX_WORKERS,
        "an offer has too many requirements or workers");
    Set<PeerId> workers = new LinkedHashSet<>();
    for (ByteString worker : offer.getWorkersList()) {
      workers.add(WireFields.peerId(worker));
    }
    Offer decoded =
        WireFields.validated(
            () ->
                new Offer(
                    offer.getId(),
                    WireFields.workType(offer.getWorkType()),
                    WireFields.peerId(offer.getRequester()),
                    offer.getJobs(),
                    PRIORITIES.get(Integer.signum(offer.getPriority()) + 1),
                    new Sample(
                        offer.getSampleStart(), offer.getSampleWidth(), offer.getRefusalWidth()),
                    WireFields.decodeRequirements(offer.getRequirementsList()),
                    workers));
    return new Decoded(decoded, Bytes.wrap(requesterRecord.toByteArray()));
  }
}
