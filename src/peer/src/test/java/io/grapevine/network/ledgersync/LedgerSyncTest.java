package io.grapevine.network.ledgersync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Networks;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.RawPeer;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.LedgerAnswer;
import io.grapevine.network.wire.LedgerRequest;
import io.grapevine.network.wire.Messages;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.network.wire.RandomValues;
import io.grapevine.network.wire.WireFields;
import io.grapevine.storage.ledger.SqlOutcomeLedger;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Timeout(60)
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class LedgerSyncTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final InstantSource CLOCK = InstantSource.system();

  private final PeerNetwork away = Networks.OWN.start();
  private final PeerNetwork neighbour = Networks.OWN.start();
  private final RawPeer hostile = new RawPeer();
  private final Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
  private final Database theirDatabase = Database.open(DatabaseConfig.of(Database.MEMORY));
  private final OutcomeLedger own = ledger(database);
  private final OutcomeLedger theirs = ledger(theirDatabase);
  private final RandomValues values = new RandomValues(Randomised.ofSeed(21));

  LedgerSyncTest() throws IOException {}

  @AfterEach
  void stop() {
    away.close();
    neighbour.close();
    hostile.close();
    own.close();
    theirs.close();
    database.close();
    theirDatabase.close();
  }

  @Test
  void syncFetchesTheWholeLedgerOfAConnectedPeer() throws Exception {
    heard(theirs, 1_000, Instant.now());
    OutcomeEnvelope known = Messages.sealed(REQUESTER, outcomes(theirs).get(5));
    own.append(known, Instant.now().minusSeconds(5));
    try (LedgerSync _ = served(neighbour, theirs);
        LedgerSync _ = served(away, own)) {
      away.host()
          .connect(neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
      await().atMost(Duration.ofSeconds(30)).until(() -> outcomes(own).size() == 1_000);
    }
    assertThat(outcomes(own)).containsExactlyInAnyOrderElementsOf(outcomes(theirs));
  }

  @Test
  void fetchReadsOnlyOutcomesOfTheWindow() throws Exception {
    heard(theirs, 40, Instant.now().minus(DAY));
    heard(theirs, 40, Instant.now());
    try (LedgerSync _ = served(neighbour, theirs)) {
      away.host()
          .connect(neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
      client().fetch(neighbour.host().peerId(), Duration.ofHours(1));
    }
    own.close();
    assertThat(own.stats().entries()).isEqualTo(40);
  }

  @Test
  void forgedEnvelopeIsNotAppended() throws Exception {
    byte[] forged =
        Messages.sealed(REQUESTER, values.outcome(REQUESTER.peerId(), WORKER))
            .signed()
            .array()
            .clone();
    forged[forged.length - 1] ^= 1;
    refused(request -> answer(0, forged), "wrong signature");
  }

  @Test
  void ledgerThatRepeatsAnEntryIsRefused() throws Exception {
    byte[] sound =
        Messages.sealed(REQUESTER, values.outcome(REQUESTER.peerId(), WORKER)).signed().array();
    lie(request -> answer(7, sound));
    assertThatThrownBy(() -> client().fetch(hostile.id(), DAY))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("repeats");
  }

  @Test
  void emptyAnswerThatPromisesMoreIsRefused() throws Exception {
    refused(request -> answer(request.getFrom() + 1), "has no envelopes");
  }

  @Test
  void answerAboveTheLimitIsRefused() throws Exception {
    refused(request -> answer(0, new byte[LedgerServer.MAX_ANSWER]), "above the limit");
  }

  @Test
  void syncAsksFurtherPeersWhenOneWithholdsOutcomes() throws Exception {
    List<byte[]> few = envelopes(2);
    lie(request -> answer(0, few.get(0), few.get(1)));
    heard(theirs, 300, Instant.now());
    try (LedgerSync _ = served(away, own)) {
      await().atMost(Duration.ofSeconds(30)).until(() -> own.stats().entries() == 2);
      try (LedgerSync _ = served(neighbour, theirs)) {
        away.host()
            .connect(
                neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
        await().atMost(Duration.ofSeconds(30)).until(() -> own.stats().entries() == 302);
      }
    }
  }

  @Test
  void syncFetchesTheOutcomesOfTheTimeInWhichTheMachineSlept() throws Exception {
    Instant evening = Instant.now().minus(Duration.ofHours(8));
    InstantSource processor = InstantSource.fixed(evening);
    AtomicReference<Instant> wall = new AtomicReference<>(evening);
    heard(theirs, 10, evening);
    try (LedgerSync _ = served(neighbour, theirs);
        LedgerSync _ =
            new LedgerSync(
                away,
                own,
                _ -> false,
                processor,
                wall::get,
                NetworkObserver.NONE,
                Duration.ofMinutes(1),
                TICK)) {
      away.host()
          .connect(neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
      await().atMost(Duration.ofSeconds(30)).until(() -> own.stats().entries() == 10);
      heard(theirs, 5, evening.plus(Duration.ofHours(4)));
      wall.set(Instant.now());
      await().atMost(Duration.ofSeconds(30)).until(() -> own.stats().entries() == 15);
    }
  }

  @Test
  void syncAsksAPeerWithForgedEnvelopesOnlyOnce() throws Exception {
    byte[] forged = envelopes(1).getFirst();
    forged[forged.length - 1] ^= 1;
    AtomicInteger asked = new AtomicInteger();
    lie(
        request -> {
          asked.incrementAndGet();
          return answer(0, forged);
        });
    Counts counts = new Counts();
    heard(theirs, 30, Instant.now());
    try (LedgerSync _ = LedgerSync.start(away, own, _ -> false, CLOCK, counts)) {
      await().atMost(Duration.ofSeconds(30)).until(() -> counts.malformed.get() == 1);
      try (LedgerSync _ = served(neighbour, theirs)) {
        away.host()
            .connect(
                neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
        await().atMost(Duration.ofSeconds(30)).until(() -> own.stats().entries() == 30);
      }
    }
    assertThat(asked).hasValue(1);
  }

  @Test
  void syncLeavesAPeerThatSendsSingleBytes() throws Exception {
    byte[] sound = envelopes(1).getFirst();
    hostile.serve(
        Topics.LEDGER_PROTOCOL,
        stream -> {
          LengthPrefixed.read(stream.input(), LedgerServer.MAX_REQUEST);
          for (byte part :
              LengthPrefixed.frame(answer(0, sound, new byte[100_000]).toByteArray())) {
            stream.output().write(part);
            stream.output().flush();
            LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
          }
        });
    away.host().connect(hostile.id(), hostile.host.addresses(), Duration.ofSeconds(5));
    heard(theirs, 30, Instant.now());
    // The honest neighbour has to answer within this limit too.
    Duration limit = Duration.ofSeconds(3);
    try (LedgerSync _ =
            new LedgerSync(away, own, _ -> false, CLOCK, CLOCK, NetworkObserver.NONE, limit, TICK);
        LedgerSync _ = served(neighbour, theirs)) {
      away.host()
          .connect(neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
      await().atMost(Duration.ofSeconds(30)).until(() -> own.stats().entries() == 30);
    }
  }

  @Test
  void restrictedPeerCannotFetchTheLedger() throws Exception {
    heard(theirs, 3, Instant.now());
    try (LedgerSync _ =
        LedgerSync.start(
            neighbour, theirs, away.host().peerId()::equals, CLOCK, NetworkObserver.NONE)) {
      away.host()
          .connect(neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(5));
      assertThatThrownBy(() -> client().fetch(neighbour.host().peerId(), DAY))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void fetchEndsAtItsTimeLimit() throws Exception {
    lie(request -> answer(request.getFrom() + 1, envelopes(1).getFirst()));
    LedgerClient client = new LedgerClient(away, own, CLOCK, Duration.ofMillis(500));
    assertThatThrownBy(() -> client.fetch(hostile.id(), DAY)).isInstanceOf(IOException.class);
    own.close();
    assertThat(own.stats().entries()).isLessThan(LedgerClient.MAX_ANSWERS);
  }

  @Test
  void fetchSkipsEnvelopesThatGossipDelivered() throws Exception {
    List<byte[]> both = envelopes(2);
    own.append(OutcomeCodec.open(both.get(0)), Instant.now());
    lie(request -> answer(0, both.get(0), both.get(1)));

    assertThat(client().fetch(hostile.id(), DAY)).isOne();
  }

  @Test
  void ledgerCannotBeFetchedByARestrictedPeer() throws Exception {
    heard(theirs, 3, Instant.now());
    try (LedgerSync _ =
        LedgerSync.start(
            neighbour, theirs, away.host().peerId()::equals, CLOCK, NetworkObserver.NONE)) {
      away.host()
          .connect(neighbour.host().peerId(), neighbour.host().addresses(), Duration.ofSeconds(30));
      LedgerClient client = new LedgerClient(away, own, CLOCK, Duration.ofSeconds(30));

      assertThatThrownBy(() -> client.fetch(neighbour.host().peerId(), DAY))
          .isInstanceOf(IOException.class);
    }
  }

  private LedgerClient client() {
    return new LedgerClient(away, own, CLOCK, Duration.ofSeconds(30));
  }

  private List<byte[]> envelopes(int count) {
    List<byte[]> envelopes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Outcome outcome = values.outcome(REQUESTER.peerId(), WORKER);
      envelopes.add(Messages.sealed(REQUESTER, outcome).signed().array().clone());
    }
    return envelopes;
  }

  private static final class Counts implements NetworkObserver {
    private final AtomicInteger malformed = new AtomicInteger();

    @Override
    public void streamMalformed(String protocol) {
      malformed.incrementAndGet();
    }
  }

  private void refused(Function<LedgerRequest, LedgerAnswer> lie, String complaint)
      throws IOException {
    lie(lie);
    assertThatThrownBy(() -> client().fetch(hostile.id(), DAY))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining(complaint);
    own.close();
    assertThat(own.stats().entries()).isZero();
  }

  private void lie(Function<LedgerRequest, LedgerAnswer> lie) throws IOException {
    hostile.serve(
        Topics.LEDGER_PROTOCOL,
        stream -> {
          while (true) {
            byte[] request = LengthPrefixed.read(stream.input(), LedgerServer.MAX_REQUEST);
            LedgerAnswer answer = lie.apply(WireFields.parse(LedgerRequest.parser(), request));
            stream.output().write(LengthPrefixed.frame(answer.toByteArray()));
            stream.output().flush();
          }
        });
    away.host().connect(hostile.id(), hostile.host.addresses(), Duration.ofSeconds(5));
  }

  private static LedgerAnswer answer(long next, byte[]... envelopes) {
    LedgerAnswer.Builder answer = LedgerAnswer.newBuilder().setNext(next);
    for (byte[] envelope : envelopes) {
      answer.addEnvelopes(ByteString.copyFrom(envelope));
    }
    return answer.build();
  }

  private void heard(OutcomeLedger ledger, int count, Instant at) {
    List<Outcome> outcomes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      outcomes.add(values.outcome(REQUESTER.peerId(), WORKER));
    }
    long expected = ledger.stats().entries() + count;
    OutcomeCodec.seal(REQUESTER, outcomes).forEach(envelope -> ledger.append(envelope, at));
    await().until(() -> ledger.stats().entries() == expected);
  }

  private static OutcomeLedger ledger(Database database) {
    return SqlOutcomeLedger.open(database, 10_000, _ -> true, OutcomeCodec::read);
  }

  private static List<Outcome> outcomes(OutcomeLedger ledger) {
    return ledger.page(new OutcomeQuery(Long.MAX_VALUE, OutcomeQuery.MAX_LIMIT)).outcomes().stream()
        .map(entry -> entry.outcome())
        .toList();
  }

  private static LedgerSync served(PeerNetwork network, OutcomeLedger ledger) {
    return LedgerSync.start(network, ledger, _ -> false, CLOCK, NetworkObserver.NONE);
  }
}
