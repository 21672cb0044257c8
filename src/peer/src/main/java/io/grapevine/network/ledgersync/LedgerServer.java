package io.grapevine.network.ledgersync;

import com.google.protobuf.ByteString;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.FrameServer;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.LedgerAnswer;
import io.grapevine.network.wire.LedgerRequest;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Predicate;

/** Serves the ledger of this peer to others, page by page. */
final class LedgerServer {
  /** Maximum request size, in bytes. */
  static final int MAX_REQUEST = 64;

  /** Maximum response size, in bytes. */
  static final int MAX_ANSWER = 256 << 10;

  /** The maximum number of envelopes in one response. */
  static final int MAX_ENVELOPES = 256;

  private static final int MAX_ENVELOPE_BYTES = MAX_ANSWER - (16 << 10);
  private static final int STREAMS_PER_PEER = 2;
  private static final int ANSWERS_PER_SECOND = 20;
  private static final Duration MAX_SILENCE = Duration.ofSeconds(30);
  private static final Duration MAX_AGE = Duration.ofDays(365);

  private final OutcomeLedger ledger;
  private final InstantSource clock;

  LedgerServer(OutcomeLedger ledger, InstantSource clock) {
    this.ledger = ledger;
    this.clock = clock;
  }

  ProtocolBinding binding(Predicate<PeerId> isRestricted, NetworkObserver observer) {
    return new ProtocolBinding(
        Topics.LEDGER_PROTOCOL,
        STREAMS_PER_PEER,
        new FrameServer(
            MAX_REQUEST,
            ANSWERS_PER_SECOND,
            MAX_SILENCE,
            observer,
            (request, peer) -> {
              if (isRestricted.test(peer)) {
                throw new IOException("an invited worker may not read the ledger");
              }
              return answer(request);
            }));
  }

  LedgerAnswer answer(byte[] frame) throws MalformedException {
    LedgerRequest request = WireFields.parse(LedgerRequest.parser(), frame);
    WireFields.require(request.getFrom() >= 0, "an entry number must be below 2^63");
    LedgerAnswer.Builder answer = LedgerAnswer.newBuilder();
    ledger
        .envelopes(start(request), MAX_ENVELOPES, MAX_ENVELOPE_BYTES)
        .forEach(
            (number, envelope) ->
                answer.addEnvelopes(ByteString.copyFrom(envelope.array())).setNext(number + 1));
    return answer.build();
  }

  private long start(LedgerRequest request) {
    long ageMillis = Math.clamp(request.getMaxAgeMs(), 0, MAX_AGE.toMillis());
    return request.getFrom() > 0
        ? request.getFrom()
        : ledger.firstSince(clock.instant().minusMillis(ageMillis));
  }
}
