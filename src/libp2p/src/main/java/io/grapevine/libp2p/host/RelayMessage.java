package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.protobuf.ProtobufReader;
import io.grapevine.libp2p.protobuf.ProtobufWriter;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * A message of circuit relay v2 (libp2p specification "relay/circuit-v2"), as far as this host
 * reads it. The limits that a foreign relay states are skipped: such a connection is used until it
 * ends.
 *
 * @param peer the other end of a circuit
 * @param status a code of the specification; 0 if there is none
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
  private static final int TYPE = 1;
  private static final int PEER = 2;
  private static final int PEER_ID = 1;

  /** The answers to a request. */
  enum Status {
    OK(100, "agrees"),
    RESERVATION_REFUSED(200, "has too many reservations"),
    RESOURCE_LIMIT_EXCEEDED(201, "has too many circuits"),
    PERMISSION_DENIED(202, "denies it"),
    CONNECTION_FAILED(203, "gets no answer from the peer"),
    NO_RESERVATION(204, "is not connected with the peer"),
    MALFORMED_MESSAGE(400, "cannot read the request"),
    UNEXPECTED_MESSAGE(401, "does not expect the request");

    final int code;
    private final String meaning;

    Status(int code, String meaning) {
      this.code = code;
      this.meaning = meaning;
    }
  }

  static ProtobufWriter request(int type) {
    return new ProtobufWriter().varint(TYPE, type);
  }

  static ProtobufWriter request(int type, PeerId peer) {
    return request(type).message(PEER, new ProtobufWriter().bytes(PEER_ID, peer.toBytes()));
  }

  /** The answer on a stream of either protocol. */
  static ProtobufWriter answer(Stream stream, Status status) {
    return request(isHop(stream) ? HOP_STATUS : STOP_STATUS)
        .varint(statusField(stream), status.code);
  }

  private static boolean isHop(Stream stream) {
    return stream.protocol().equals(HOP_ID);
  }

  private static int statusField(Stream stream) {
    return isHop(stream) ? 5 : 4;
  }

  static void write(Stream stream, ProtobufWriter message) throws IOException {
    LengthPrefixed.send(stream.output(), message.toByteArray());
  }

  /** Sends a request, and resets the stream unless the answer is OK. */
  static void ask(Stream stream, ProtobufWriter request, Deadline deadline) throws IOException {
    try {
      write(stream, request);
      int code = read(stream, deadline).status;
      if (code != Status.OK.code) {
        String meaning =
            Arrays.stream(Status.values())
                .filter(known -> known.code == code)
                .map(known -> known.meaning)
                .findFirst()
                .orElse("answers " + code);
        throw new DialException(DialException.Reason.REFUSED, "the relay " + meaning);
      }
    } catch (IOException failed) {
      stream.reset();
      throw failed;
    }
  }

  /** Reads one message, and nothing of the circuit that follows it. */
  static RelayMessage read(Stream stream, Deadline deadline) throws IOException {
    ProtobufReader reader =
        new ProtobufReader(LengthPrefixed.read(deadline.limit(stream), MAX_BYTES));
    int type = 0;
    int status = 0;
    Optional<PeerId> peer = Optional.empty();
    while (reader.next()) {
      if (reader.field() == TYPE) {
        type = reader.varint(Integer.MAX_VALUE);
      } else if (reader.field() == statusField(stream)) {
        status = reader.varint(Integer.MAX_VALUE);
      } else if (reader.field() == PEER) {
        peer = peer(reader.message(MAX_BYTES));
      }
    }
    return new RelayMessage(type, peer, status);
  }

  private static Optional<PeerId> peer(ProtobufReader reader) throws MalformedException {
    while (reader.next()) {
      if (reader.field() == PEER_ID) {
        return Optional.of(PeerId.decode(reader.bytes(MAX_BYTES)));
      }
    }
    return Optional.empty();
  }
}
