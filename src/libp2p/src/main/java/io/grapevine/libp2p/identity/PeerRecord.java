package io.grapevine.libp2p.identity;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.wire.PeerRecordPayload;
import io.grapevine.libp2p.wire.Protobuf;
import java.util.Arrays;
import java.util.List;

/**
 * The addresses of a peer (libp2p RFC 0003). A record is valid only in an envelope that the same
 * peer has signed.
 *
 * @param sequence the sequence number, which increases with every new record from the peer; an
 *     older record must not replace a newer one
 * @param addresses the addresses that the peer advertises; at most {@link #MAX_ADDRESSES}
 */
public record PeerRecord(PeerId peerId, long sequence, List<Multiaddr> addresses) {

  /** Maximum number of addresses in a record. Further ones are ignored when decoding. */
  public static final int MAX_ADDRESSES = 64;

  // The domain and type that existing implementations use. The RFC only has placeholders.
  private static final String DOMAIN = "libp2p-peer-record";
  private static final byte[] PAYLOAD_TYPE = {0x03, 0x01};

  private static final int MAX_PEER_ID_BYTES = 64;

  public PeerRecord {
    if (sequence < 0) {
      throw new IllegalArgumentException("sequence is negative: " + sequence);
    }
    addresses = List.copyOf(addresses);
    if (addresses.size() > MAX_ADDRESSES) {
      throw new IllegalArgumentException(addresses.size() + " addresses exceed the limit");
    }
  }

  /** Signs this record with the peer's own key and returns the envelope. */
  public SignedEnvelope seal(KeyPair keyPair) {
    if (!keyPair.peerId().equals(peerId)) {
      throw new IllegalArgumentException("a peer can only sign its own record");
    }
    PeerRecordPayload.Builder payload =
        PeerRecordPayload.newBuilder()
            .setPeerId(ByteString.copyFrom(peerId.toBytes()))
            .setSequence(sequence);
    for (Multiaddr address : addresses) {
      payload.addAddressesBuilder().setMultiaddr(ByteString.copyFrom(address.toBytes()));
    }
    return SignedEnvelope.seal(keyPair, DOMAIN, PAYLOAD_TYPE, payload.build().toByteArray());
  }

  /**
   * Verifies an envelope and decodes the record in it. Addresses with unknown protocols are
   * skipped.
   *
   * @throws MalformedException if the envelope or the record cannot be read, the signature is
   *     wrong, or the signer is not the peer that the record is about
   */
  public static PeerRecord open(byte[] envelope) throws MalformedException {
    SignedEnvelope opened = SignedEnvelope.open(envelope, DOMAIN);
    if (!Arrays.equals(opened.payloadType(), PAYLOAD_TYPE)) {
      throw new MalformedException("envelope does not hold a peer record");
    }
    PeerRecord peerRecord = decode(opened.payload());
    if (!peerRecord.peerId().equals(opened.peerId())) {
      throw new MalformedException("peer record is signed by another peer");
    }
    return peerRecord;
  }

  private static PeerRecord decode(byte[] payload) throws MalformedException {
    PeerRecordPayload fields = Protobuf.parse(PeerRecordPayload.parser(), payload);
    if (fields.getSequence() < 0) {
      throw new MalformedException("sequence of the peer record is out of range");
    }
    PeerId peerId = PeerId.decode(Protobuf.bytes(fields.getPeerId(), MAX_PEER_ID_BYTES));
    List<byte[]> addresses =
        fields.getAddressesList().stream()
            .filter(PeerRecordPayload.Address::hasMultiaddr)
            .limit(MAX_ADDRESSES)
            .map(address -> address.getMultiaddr().toByteArray())
            .toList();
    return new PeerRecord(peerId, fields.getSequence(), Multiaddr.decodeKnown(addresses));
  }
}
