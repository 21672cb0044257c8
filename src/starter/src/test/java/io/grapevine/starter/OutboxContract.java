package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static io.grapevine.starter.handlers.ClientViews.internal;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobId;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.starter.handlers.ClientViews;
import io.grapevine.starter.transactions.OutboxTable;
import io.grapevine.storage.jobs.JobRelay;
import io.grapevine.storage.peers.StoreNetwork;
import io.grapevine.testing.Intakes;
import io.grapevine.work.WorkResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.simple.JdbcClient;

/** What only the outbox does, on every database. */
abstract class OutboxContract extends TransactionsContract {
  @Override
  boolean isStoreInDatabase() {
    return false;
  }

  @Test
  void commitDoesNotWaitForTheStore() throws Exception {
    var held = new CompletableFuture<Void>();
    var release = new CompletableFuture<Void>();
    var _ =
        context
            .getBean(Persistence.class)
            .database()
            .writer()
            .submitNew(
                _ -> {
                  held.complete(null);
                  release.join();
                },
                0);
    JobId id;
    try {
      held.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      id = transaction.execute(_ -> jobs.submit("letter", "patient"));

      assertThat(context.getBean(Peer.class).store().find(internal(id))).isEmpty();
      assertThat(ownTable().firstIds(1000)).contains(internal(id));
    } finally {
      release.complete(null);
    }
    assertThat(letter(id)).isEqualTo("Dear patient");
  }

  @Test
  void filesThatExceedARowAreRefused(@TempDir Path folder) throws Exception {
    List<Path> files = Collections.nCopies(33, Files.write(folder.resolve("a"), new byte[1 << 20]));

    assertThatThrownBy(() -> transaction.execute(_ -> jobs.submit("enclose", files)))
        .hasMessageContaining("at most 32 MiB in the outbox");
  }

  @Test
  void largeRowsAreRelayedNoFasterThanTheStoreTakesThem(@TempDir Path folder) throws Exception {
    List<Path> files = List.of(Files.write(folder.resolve("a"), new byte[8 << 20]));
    var writer = context.getBean(Persistence.class).database().writer();
    long refused = writer.stats().failed();
    var scans =
        new FutureTask<List<JobId>>(
            () ->
                transaction.execute(
                    _ -> Stream.generate(() -> jobs.submit("enclose", files)).limit(10).toList()));

    var slowCommit = new CompletableFuture<Void>();
    var _ = writer.submitUrgent(_ -> slowCommit.join());
    try {
      Thread.ofPlatform().start(scans);
      await().atMost(PATIENCE).until(scans::isDone);
    } finally {
      slowCommit.complete(null);
    }
    List<JobId> submitted = scans.get();
    awaitArrivals();

    assertThat(writer.stats().failed()).isEqualTo(refused);
    for (JobId scan : submitted) {
      assertThat(jobs.await(scan, PATIENCE).as(Path[].class)).hasSize(1);
    }
  }

  /** The instance has died between the two commits. */
  @Test
  void rowThatWasRelayedDoesNotRunAgainAfterItsJobWasDeleted() throws Exception {
    JobSpec job = jobForLetter("twice");
    JobRelay relay = context.getBean(Peer.class).backend().intake().relay();
    await().until(() -> relay.store(relay.epoch(), newJob(job)).isPresent());
    runAndDelete(job);

    leaveRow(ownTable(), job);

    assertRanOnce(job, "twice");
  }

  /** The instance has read the row, and stalls while another one relays it. */
  @Test
  void stalledInstanceCannotRelayARowWhoseReceiptIsGone() throws Exception {
    JobSpec job = jobForLetter("stalled");
    JobRelay stalled = context.getBean(Peer.class).backend().intake().relay();
    String epoch = stalled.epoch();
    leaveRow(ownTable(), job);
    runAndDelete(job);
    awaitArrivals();
    StoreNetwork facts = context.getBean(Persistence.class).network();
    await().atMost(PATIENCE).until(() -> facts.get("relayed " + job.id()).isEmpty());

    assertThat(stalled.store(epoch, newJob(job))).isEmpty();
    assertRanOnce(job, "stalled");
  }

  /** An earlier release has stored the job without a receipt, and has left its row. */
  @Test
  void rowOfAStoredJobWithoutAReceiptIsOnlyDeleted() throws Exception {
    JobSpec job = jobForLetter("earlier");
    Peer peer = context.getBean(Peer.class);
    Intakes.enqueue(peer.store(), peer.coordination().admission().entry(job), null).join();
    letter(ClientViews.id(job.id()));

    leaveRow(ownTable(), job);
    awaitArrivals();

    runAndDelete(job);
    assertRanOnce(job, "earlier");
  }

  private List<NewJob> newJob(JobSpec job) {
    PeerCoordination peer = context.getBean(Peer.class).coordination();
    return List.of(new NewJob(peer.admission().entry(job), null));
  }

  private void runAndDelete(JobSpec job) throws Exception {
    letter(ClientViews.id(job.id()));
    assertThat(jobs.delete(ClientViews.id(job.id()))).isTrue();
  }

  private void assertRanOnce(JobSpec deleted, String name) {
    awaitArrivals();
    assertThat(jobs.find(ClientViews.id(deleted.id()))).isEmpty();
    assertThat(context.getBean(Letters.class).written).containsOnlyOnce(name);
  }

  @Test
  void rowLeftByACrashPrecedesANewerJobWithItsConcurrencyKey() throws Exception {
    JobOptions keyed = JobOptions.builder().concurrency(new Concurrency("account", 1)).build();
    JobId open = leaveRow(ownTable(), jobForLetter("open account", keyed));

    JobId close =
        transaction.execute(
            _ -> jobs.job("letter", "close account").concurrencyKey("account").submit());

    letter(open);
    letter(close);
    assertThat(context.getBean(Letters.class).written)
        .containsSubsequence("open account", "close account");
  }

  @Test
  void refusedRowsHoldUpNoOthers() throws Exception {
    // The store refuses a job as long as its predecessor is in a transaction that is still open.
    JobId last =
        transaction.execute(
            _ -> {
              JobId open = jobs.submit("letter", "open");
              return CompletableFuture.supplyAsync(() -> leaveRowsAndAwaitTheLast(open)).join();
            });

    assertThat(letter(last)).isEqualTo("Dear refused");
    awaitArrivals();
  }

  /** Leaves more than a page of successors and one other job. Returns the last successor. */
  private JobId leaveRowsAndAwaitTheLast(JobId predecessor) {
    JobOptions after = JobOptions.builder().after(List.of(internal(predecessor))).build();
    List<JobId> refused =
        IntStream.rangeClosed(0, 200)
            .mapToObj(_ -> leaveRow(ownTable(), jobForLetter("refused", after)))
            .toList();
    JobId behind = leaveRow(ownTable(), "behind");

    await().atMost(PATIENCE).until(() -> jobs.find(behind).isPresent());

    assertThat(ownTable().find(internal(refused.getFirst()))).isPresent();
    assertThat(ownTable().find(internal(refused.getLast()))).isPresent();
    return refused.getLast();
  }

  @Test
  void relayMovesRowsLeftByACrashAndLeavesThoseOfAnotherStore() throws Exception {
    OutboxTable foreign = table(UUID.randomUUID().toString());
    JobId ofOtherStore = leaveRow(foreign, "foreign");
    JobId left = leaveRow(ownTable(), "left");

    assertThat(letter(left)).isEqualTo("Dear left");
    awaitArrivals();
    assertThat(context.getBean(Letters.class).written).containsOnlyOnce("left");
    assertThat(foreign.firstIds(1000)).containsExactly(internal(ofOtherStore));
    assertThat(jobs.find(ofOtherStore)).isEmpty();
  }

  @Test
  void rowOfANewerVersionIsLeftAlone() {
    OutboxTable table = table(UUID.randomUUID().toString());
    JobId id = leaveRow(table, "from the future");
    JdbcClient rows = context.getBean(JdbcClient.class);
    byte[] stored =
        rows.sql("SELECT job FROM grapevine_outbox WHERE id = ?")
            .param(id.toString())
            .query(byte[].class)
            .single();
    byte[] newer =
        new String(stored, UTF_8).replace("\"version\":", "\"version\":9").getBytes(UTF_8);
    assertThat(table.find(internal(id))).isPresent();

    rows.sql("UPDATE grapevine_outbox SET job = ? WHERE id = ?")
        .params(newer, id.toString())
        .update();

    assertThat(table.find(internal(id))).isEmpty();
    assertThat(table.firstIds(1000)).containsExactly(internal(id));
  }

  /** Inserts the row that an instance leaves if it is killed right after the commit. */
  JobId leaveRow(OutboxTable table, String name) {
    return leaveRow(table, jobForLetter(name));
  }

  JobId leaveRow(OutboxTable table, JobSpec job) {
    Peer peer = context.getBean(Peer.class);
    table.insert(new JobEvent.Submitted(job.id(), Instant.now(), job, peer.peerId()), null);
    return ClientViews.id(job.id());
  }

  JobSpec jobForLetter(String name) {
    return jobForLetter(name, JobOptions.DEFAULTS);
  }

  private JobSpec jobForLetter(String name, JobOptions options) {
    Content payload = WorkResult.json(name).content();
    var request = new JobRequest(new WorkType("letter"), payload, options, "application", null);
    Submission answer =
        context
            .getBean(Peer.class)
            .coordination()
            .admission()
            .admitInTransaction(
                request, _ -> true, job -> new Submission.Accepted(Job.submitted(job.entry())));
    return ((Submission.Accepted) answer).job().spec();
  }

  OutboxTable ownTable() {
    return table(context.getBean(Persistence.class).network().storeId());
  }

  private OutboxTable table(String storeId) {
    return new OutboxTable(context.getBean(DataSource.class), storeId);
  }

  @Override
  void awaitArrivals() {
    await().atMost(PATIENCE).until(() -> ownTable().firstIds(1000).isEmpty());
  }
}
