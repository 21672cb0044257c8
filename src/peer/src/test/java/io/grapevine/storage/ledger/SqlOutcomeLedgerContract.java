package io.grapevine.storage.ledger;

import static io.grapevine.testing.CoordinationSamples.ECHO;
import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.LedgerStats;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomePage;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.ledger.WorkRole;
import io.grapevine.ledger.WorkTotal;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.storage.sql.UnreliableConnections;
import io.grapevine.storage.sql.UnreliableConnections.Fault;
import io.grapevine.testing.CoordinationSamples;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** What the ledger promises in every database. */
abstract class SqlOutcomeLedgerContract {
  private static final int KEPT = 40;

  private final Map<Bytes, OutcomeEnvelope> sealed = new ConcurrentHashMap<>();
  private final List<LedgerEntry> appended = new CopyOnWriteArrayList<>();
  private final String url = freshUrl();
  private final Database database = Database.open(DatabaseConfig.of(url));
  private final List<Database> databases = new ArrayList<>(List.of(database));
  private OutcomeLedger ledger = open(database, _ -> true);

  abstract String freshUrl();

  @AfterEach
  void close() {
    ledger.close();
    databases.forEach(Database::close);
  }

  @Test
  void firstOutcomeOfAJobAndRequesterIsKept() {
    append(seal(refused(job(1), peer(1))));
    append(seal(refused(job(1), peer(1))));
    append(seal(refused(job(1), peer(2))));
    awaitEntry(2);

    assertThat(ledger.find(peer(1), job(1))).map(LedgerEntry::sequence).contains(1L);
    assertThat(ledger.find(peer(2), job(1))).map(LedgerEntry::sequence).contains(2L);
    assertThat(ledger.find(peer(3), job(1))).isEmpty();
    assertThat(ledger.stats()).isEqualTo(new LedgerStats(2, 0, 0));
  }

  @Test
  void secondDifferentOutcomeIsMarkedAndNotCounted() {
    append(seal(succeeded(1, 1), succeeded(1, 2)));
    awaitEntry(2);
    append(seal(succeeded(1, 3), succeeded(1, 1)));
    awaitEntry(3);

    assertThat(entries())
        .isEqualTo(appended)
        .extracting(LedgerEntry::conflicting)
        .containsExactly(false, true, true);
    assertThat(ledger.find(SELF, job(1))).map(LedgerEntry::sequence).contains(1L);
    assertThat(ledger.stats().conflicting()).isEqualTo(2);
    assertThat(ledger.totals(WorkRole.WORKER)).extracting(WorkTotal::jobs).containsExactly(1L);
  }

  @Test
  void envelopeThatRepeatsJobsOfManyOthersIsComparedWithAFewAndCountsNoJobTwice() {
    int jobs = LedgerTables.MAX_COMPARED + 3;
    IntStream.range(0, jobs).forEach(i -> append(seal(succeeded(i, 1))));
    awaitEntry(jobs);

    append(
        seal(
            IntStream.rangeClosed(0, jobs).mapToObj(i -> succeeded(i, 2)).toArray(Outcome[]::new)));
    awaitEntry(2L * jobs + 1);

    assertThat(ledger.stats().conflicting()).isEqualTo(LedgerTables.MAX_COMPARED);
    assertThat(ledger.totals(WorkRole.WORKER))
        .extracting(WorkTotal::jobs)
        .containsExactlyInAnyOrder((long) jobs, 1L);
  }

  @Test
  void envelopeCostsOneCommit() {
    append(seal(IntStream.range(0, KEPT).mapToObj(i -> succeeded(i, i)).toArray(Outcome[]::new)));
    awaitEntry(KEPT);

    assertThat(database.writer().stats().groups()).isOne();
  }

  @Test
  void envelopesAreReadOnceEachUpToACountAndASize() {
    OutcomeEnvelope first = seal(succeeded(1, 1), succeeded(2, 1));
    append(first);
    append(seal(succeeded(3, 1)));
    append(seal(succeeded(4, 1)));
    awaitEntry(4);

    assertThat(ledger.envelopes(1, 1, 999)).isEqualTo(Map.of(1L, first.signed()));
    assertThat(ledger.envelopes(2, 9, 999)).containsOnlyKeys(3L, 4L);
    assertThat(ledger.envelopes(1, 9, 2 * first.signed().heapSize())).containsOnlyKeys(1L, 3L);
  }

  @Test
  void totalsAreByWorkerAndByRequester() {
    append(seal(succeeded(1, 1), succeeded(2, 2), succeeded(3, 2)));
    append(seal(refused(job(4), peer(3))));
    awaitEntry(4);

    Duration one = Duration.ofMillis(5);
    assertThat(ledger.totals(WorkRole.WORKER))
        .containsExactly(
            new WorkTotal(peer(2), 2, one.multipliedBy(2), 20, 4),
            new WorkTotal(peer(1), 1, one, 10, 2));
    assertThat(ledger.totals(WorkRole.REQUESTER))
        .containsExactly(new WorkTotal(SELF, 3, one.multipliedBy(3), 30, 6));
  }

  @Test
  void pagesBeginWithTheNewestEntryAndAreFiltered() {
    for (int i = 1; i <= 6; i++) {
      ledger.append(
          seal(i % 2 == 0 ? succeeded(i, 1) : refused(job(i), peer(7))), T0.plusSeconds(i));
    }
    awaitEntry(6);
    OutcomePage first = ledger.page(new OutcomeQuery(Long.MAX_VALUE, 4));
    assertThat(sequences(first)).containsExactly(6L, 5L, 4L, 3L);
    assertThat(first.next()).isEqualTo(3L);
    OutcomePage last = ledger.page(new OutcomeQuery(3, 4));
    assertThat(sequences(last)).containsExactly(2L, 1L);
    assertThat(last.next()).isNull();
    long all = Long.MAX_VALUE;
    assertThat(
            sequences(
                ledger.page(new OutcomeQuery(all, 9, JobStatus.SUCCEEDED, null, null, null, null))))
        .containsExactly(6L, 4L, 2L);
    assertThat(sequences(ledger.page(new OutcomeQuery(all, 9, null, peer(7), null, null, null))))
        .containsExactly(5L, 3L, 1L);
    assertThat(
            sequences(
                ledger.page(
                    new OutcomeQuery(all, 9, null, null, peer(1), ECHO, T0.plusSeconds(4)))))
        .containsExactly(6L, 4L);
    assertThat(ledger.firstSince(T0.plusSeconds(4))).isEqualTo(4);
    assertThat(ledger.firstSince(T0.plusSeconds(7))).isEqualTo(7);
  }

  @Test
  void pageOfOneWorkerBeginsInsideAnEnvelope() {
    append(seal(succeeded(1, 1), succeeded(2, 2)));
    append(seal(succeeded(3, 2), succeeded(4, 1), succeeded(1, 1)));
    append(seal(succeeded(5, 2), succeeded(6, 1), succeeded(7, 1)));
    awaitEntry(8);

    OutcomePage page = ledger.page(new OutcomeQuery(7, 1, null, null, peer(1), null, null));

    assertThat(sequences(page)).containsExactly(4L);
    assertThat(page.next()).isEqualTo(4L);
  }

  @Test
  void jobThatEndsAfterYoungerOnesIsFoundAndCountsOnce() {
    append(seal(succeeded(5, 1)));
    awaitEntry(1);
    restart();
    append(seal(succeeded(2, 1)));
    awaitEntry(2);
    restart();
    append(seal(succeeded(2, 1), succeeded(6, 1)));
    awaitEntry(4);

    assertThat(ledger.find(SELF, job(2))).map(LedgerEntry::sequence).contains(2L);
    assertThat(ledger.totals(WorkRole.WORKER)).extracting(WorkTotal::jobs).containsExactly(3L);
  }

  @Test
  void ledgerContinuesAfterARestart() {
    append(seal(succeeded(1, 1), succeeded(2, 2)));
    restart();
    append(seal(succeeded(1, 1), succeeded(3, 1)));
    awaitEntry(4);

    assertThat(entries()).hasSize(3).isEqualTo(appended);
    assertThat(ledger.totals(WorkRole.WORKER)).extracting(WorkTotal::jobs).containsExactly(2L, 1L);
  }

  /** Only one peer can open an SQLite file, so only PostgreSQL runs this. */
  void checkThatPeersShareTheLedger() {
    List<LedgerEntry> heardByOther = new CopyOnWriteArrayList<>();
    try (OutcomeLedger other = open(databaseOfAnotherPeer(), _ -> true)) {
      other.subscribe(heardByOther::addAll);
      for (int number = 1; number <= KEPT; number += 2) {
        (number % 4 == 1 ? ledger : other).append(seal(succeeded(number, 1)), T0);
        OutcomeEnvelope heardByBoth = seal(succeeded(number + 1, 1));
        append(heardByBoth);
        other.append(heardByBoth, T0);
      }
      await().atMost(Duration.ofSeconds(60)).until(() -> entries().size() == KEPT);
      // A peer reads what the others have added when it next hears an outcome.
      OutcomeEnvelope last = seal(succeeded(KEPT + 1, 1));
      append(last);
      awaitEntry(KEPT + 1);
      other.append(last, T0);
      await().atMost(Duration.ofSeconds(60)).until(() -> heardByOther.size() > KEPT);

      assertThat(entries()).hasSize(KEPT + 1).isEqualTo(appended).isEqualTo(heardByOther);
      assertThat(other.totals(WorkRole.WORKER))
          .extracting(WorkTotal::jobs)
          .containsExactly(KEPT + 1L);
    }
  }

  /** Each peer has a writer of its own, and so its own transactions. */
  private Database databaseOfAnotherPeer() {
    databases.add(Database.open(DatabaseConfig.of(url)));
    return databases.getLast();
  }

  @Test
  void oldestOutcomesAreDroppedAndNotCountedAgain() {
    for (int i = 1; i <= 2 * KEPT; i++) {
      append(seal(succeeded(i, 1)));
    }
    restart();
    assertThat(entries())
        .hasSizeBetween(KEPT, KEPT + KEPT / 8)
        .hasSize(ledger.envelopes(1, 999, 9_999).size());
    assertThat(ledger.find(SELF, job(1))).isEmpty();
    assertThat(TestSql.reads(database).sql("SELECT job FROM ledger_jobs").query().listOfRows())
        .hasSameSizeAs(entries());

    append(seal(succeeded(1, 1), succeeded(99, 1)));
    awaitEntry(2 * KEPT + 2);
    assertThat(ledger.totals(WorkRole.WORKER))
        .extracting(WorkTotal::jobs)
        .containsExactly(2L * KEPT + 1);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @ExtendWith(OutputCaptureExtension.class)
  void outcomeThatArrivesDuringAnOutageIsCountedOnceAfterIt(Fault fault, CapturedOutput log) {
    UnreliableConnections unreliable = new UnreliableConnections();
    DatabaseConfig impatient =
        new DatabaseConfig(
            freshUrl(), null, null, null, 4, Duration.ofMillis(50), 32_768, 128L << 20, null);
    databases.add(Database.open(impatient, unreliable::around));
    ledger.close();
    ledger = open(databases.getLast(), _ -> true);

    unreliable.breakNext(fault, Integer.MAX_VALUE);
    append(seal(succeeded(1, 1)));
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> log.getAll().contains("The ledger cannot access the database"));
    unreliable.mend();
    append(seal(succeeded(2, 1)));
    awaitEntry(2);

    assertThat(entries()).hasSize(2).isEqualTo(appended);
    assertThat(ledger.totals(WorkRole.WORKER)).extracting(WorkTotal::jobs).containsExactly(2L);
  }

  @Test
  void damagedEnvelopeIsLeftOut() {
    append(seal(succeeded(1, 1)));
    sealed.clear();
    awaitEntry(1);

    assertThat(entries()).isEmpty();
  }

  @Test
  void ledgerOfAWorkerKeepsOnlyItsOwnOutcomes() {
    ledger.close();
    ledger = open(database, outcome -> Objects.equals(peer(1), outcome.worker()));
    append(seal(succeeded(1, 2), refused(job(2), SELF)));
    append(seal(succeeded(3, 2), succeeded(4, 1), succeeded(5, 2)));
    awaitEntry(2);

    assertThat(entries())
        .isEqualTo(appended)
        .extracting(entry -> entry.outcome().job())
        .containsExactly(job(4));
    assertThat(ledger.find(SELF, job(3))).isEmpty();
    assertThat(ledger.totals(WorkRole.WORKER)).extracting(WorkTotal::jobs).containsExactly(1L);
    assertThat(database.writer().stats().groups()).isOne();
  }

  private OutcomeLedger open(Database store, Predicate<Outcome> isKept) {
    OutcomeLedger opened =
        SqlOutcomeLedger.open(
            store,
            KEPT,
            isKept,
            signed -> Optional.ofNullable(sealed.get(signed)).orElseThrow(IOException::new));
    opened.subscribe(appended::addAll);
    return opened;
  }

  private void restart() {
    ledger.close();
    ledger = open(database, _ -> true);
  }

  private OutcomeEnvelope seal(Outcome... outcomes) {
    return sealed.computeIfAbsent(
        content("envelope " + sealed.size()).bytes(),
        signed -> new OutcomeEnvelope(signed, List.of(outcomes)));
  }

  private void append(OutcomeEnvelope envelope) {
    ledger.append(envelope, T0);
  }

  private void awaitEntry(long sequence) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> appended.stream().anyMatch(entry -> entry.sequence() == sequence));
  }

  private List<LedgerEntry> entries() {
    return ledger
        .page(new OutcomeQuery(Long.MAX_VALUE, OutcomeQuery.MAX_LIMIT))
        .outcomes()
        .reversed();
  }

  private static Outcome succeeded(int number, int worker) {
    return CoordinationSamples.succeeded(job(number), peer(worker), content("ok"));
  }

  private static List<Long> sequences(OutcomePage page) {
    return page.outcomes().stream().map(LedgerEntry::sequence).toList();
  }
}
