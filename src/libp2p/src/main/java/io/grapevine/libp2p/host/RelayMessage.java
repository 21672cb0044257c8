package io.grapevine.libp2p.host;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.wire.HopMessage;
import io.grapevine.libp2p.wire.Protobuf;
import io.grapevine.libp2p.wire.RelayPeer;
import io.grapevine.libp2p.wire.RelayReservation;
import io.grapevine.libp2p.wire.StopMessage;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * The fields that this host uses from a circuit relay v2 message (libp2p specification
 * "relay/circuit-v2"). Any limits that a relay advertises are ignored: the connection is used until
 * it closes.
 *
 * @param peer the other end of a circuit
 * @param status the status code; 0 if there is none
 */
record RelayMessage(int type, Optional<PeerId> peer, int status) {
  static final String HOP_ID = "/libp2p/circuit/relay/0.2.0/hop";
  static final String STOP_ID = "/libp2p/circuit/relay/0.2.0/stop";

  static final int HOP_RESERVE = 0;
  static final int HOP_CONNECT = 1;
  static final int STOP_CONNECT = 0;
  private static final int HOP_STATUS = 2;
  private static final int STOP_STATUS = 1;

  private static final int MAX_BYTES = 4096;

  /** The status codes of a response. */
  enum Status {
    OK(100, "accepted the request"),
    RESERVATION_REFUSED(200, "has too many reservations"),
    RESOURCE_LIMIT_EXCEEDED(201, "has too many circuits"),
    PERMISSION_DENIED(202, "denied the request"),
    CONNECTION_FAILED(203, "could not reach the peer"),
    NO_RESERVATION(204, "is not connected with the peer"),
    MALFORMED_MESSAGE(400, "could not parse the request"),
    UNEXPECTED_MESSAGE(401, "did not expect the request");

    final int code;
    private final String meaning;

    Status(int code, String meaning) {
      this.code = code;
      this.meaning = meaning;
    }
  }

  static HopMessage hop(int type) {
    return HopMessage.newBuilder().setType(type).build();
  }

  /** Builds the request to a relay for a circuit to the target. */
  static HopMessage hopConnect(PeerId target) {
    return HopMessage.newBuilder().setType(HOP_CONNECT).setPeer(encode(target)).build();
  }

  /** Builds the request to the target to accept a circuit from the source. */
  static StopMessage stopConnect(PeerId source) {
    return StopMessage.newBuilder().setType(STOP_CONNECT).setPeer(encode(source)).build();
  }

  static HopMessage grant(RelayReservation reservation) {
    return HopMessage.newBuilder()
        .setType(HOP_STATUS)
        .setStatus(Status.OK.code)
        .setReservation(reservation)
        .build();
  }

  /** Builds a status response for the stream's protocol, either hop or stop. */
  static Message answer(Stream stream, Status status) {
    return isHop(stream)
        ? HopMessage.newBuilder().setType(HOP_STATUS).setStatus(status.code).build()
        : StopMessage.newBuilder().setType(STOP_STATUS).setStatus(status.code).build();
  }

  private static boolean isHop(Stream stream) {
    return stream.protocol().equals(HOP_ID);
  }

  static void write(Stream stream, Message message) throws IOException {
    LengthPrefixed.send(stream.output(), message.toByteArray());
  }

  /** Sends a request, and resets the stream unless the answer is OK. */
  static void request(Stream stream, Message request, Deadline deadline) throws IOException {
    try {
      write(stream, request);
      int code = read(stream, deadline).status;
      if (code != Status.OK.code) {
        String meaning =
            Arrays.stream(Status.values())
                .filter(known -> known.code == code)
                .map(known -> known.meaning)
                .findFirst()
                .orElse("returned status " + code);
        throw new DialException(DialException.Reason.REFUSED, "the relay " + meaning);
      }
    } catch (IOException failed) {
      stream.reset();
      throw failed;
    }
  }

  /** Reads one message without consuming any of the circuit data that follows it. */
  static RelayMessage read(Stream stream, Deadline deadline) throws IOException {
    byte[] encoded = LengthPrefixed.read(deadline.limit(stream), MAX_BYTES);
    if (isHop(stream)) {
      HopMessage hop = Protobuf.parse(HopMessage.parser(), encoded);
      return new RelayMessage(hop.getType(), decode(hop.getPeer()), hop.getStatus());
    }
    StopMessage stop = Protobuf.parse(StopMessage.parser(), encoded);
    return new RelayMessage(stop.getType(), decode(stop.getPeer()), stop.getStatus());
  }

  private static RelayPeer encode(PeerId peer) {
    return RelayPeer.newBuilder().setId(ByteString.copyFrom(peer.toBytes())).build();
  }

  private static Optional<PeerId> decode(RelayPeer peer) throws MalformedException {
    return peer.hasId() ? Optional.of(PeerId.decode(peer.getId().toByteArray())) : Optional.empty();
  }
}
