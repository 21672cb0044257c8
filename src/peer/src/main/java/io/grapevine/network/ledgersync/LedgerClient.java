package io.grapevine.network.ledgersync;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.DeadlineInput;
import io.grapevine.limits.Comparables;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.LedgerAnswer;
import io.grapevine.network.wire.LedgerRequest;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * Reads the ledger of another peer and appends new outcomes to the local ledger. It verifies the
 * requesters' signatures, and does not assume that the remote ledger is ordered or complete.
 */
final class LedgerClient {
  /** The maximum number of pages that one fetch reads from a peer. */
  static final int MAX_ANSWERS = 4_096;

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(5);
  private static final Duration MAX_SILENCE = Duration.ofSeconds(10);

  private final PeerNetwork network;
  private final OutcomeLedger ledger;
  private final InstantSource clock;
  private final Duration limit;

  /**
   * @param limit the overall timeout for reading one peer's ledger
   */
  LedgerClient(PeerNetwork network, OutcomeLedger ledger, InstantSource clock, Duration limit) {
    this.network = network;
    this.ledger = ledger;
    this.clock = clock;
    this.limit = limit;
  }

  /**
   * Fetches the outcomes that a peer has received recently.
   *
   * @param age how far back to fetch
   * @return the number of outcomes in new envelopes, including outcomes that were already known
   * @throws MalformedException if the peer breaks the protocol or sends a forged envelope
   * @throws IOException if the peer cannot be read or takes too long; outcomes already read are
   *     kept
   */
  int fetch(PeerId peer, Duration age) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    try (Stream stream = network.host().open(peer, List.of(Topics.LEDGER_PROTOCOL), DIAL_LIMIT)) {
      // Use an overall deadline. With only a read timeout, the peer could trickle bytes forever.
      InputStream input =
          new DeadlineInput(
              stream.input(),
              deadline,
              left -> stream.readTimeout(Comparables.min(left, MAX_SILENCE)));
      LedgerRequest request = LedgerRequest.newBuilder().setMaxAgeMs(age.toMillis()).build();
      int outcomes = 0;
      for (int answers = 0; answers < MAX_ANSWERS; answers++) {
        LengthPrefixed.send(stream.output(), request.toByteArray());
        LedgerAnswer answer =
            decode(LengthPrefixed.read(input, LedgerServer.MAX_ANSWER), request.getFrom());
        outcomes += append(answer);
        if (answer.getNext() == 0) {
          return outcomes;
        }
        request = LedgerRequest.newBuilder().setFrom(answer.getNext()).build();
      }
      throw new MalformedException("the ledger has too many pages");
    }
  }

  /**
   * Decodes a response without opening its envelopes.
   *
   * @param from the number of the first requested entry
   */
  static LedgerAnswer decode(byte[] frame, long from) throws MalformedException {
    LedgerAnswer answer = WireFields.parse(LedgerAnswer.parser(), frame);
    require(
        answer.getEnvelopesCount() <= LedgerServer.MAX_ENVELOPES,
        "too many envelopes in an answer");
    require(answer.getNext() == 0 || answer.getEnvelopesCount() > 0, "an answer has no envelopes");
    require(answer.getNext() == 0 || answer.getNext() > from, "the ledger repeats an entry");
    return answer;
  }

  private int append(LedgerAnswer answer) throws MalformedException {
    int outcomes = 0;
    for (ByteString content : answer.getEnvelopesList()) {
      byte[] envelope = content.toByteArray();
      if (!ledger.hasSeen(Bytes.wrap(envelope))) {
        OutcomeEnvelope opened = OutcomeCodec.open(envelope);
        ledger.append(opened, clock.instant());
        outcomes += opened.outcomes().size();
      }
    }
    return outcomes;
  }
}
