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
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.starter.handlers.ClientViews;
import io.grapevine.starter.transactions.OutboxTable;
import io.grapevine.starter.transactions.TransactionalOutbox;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.work.WorkResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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
import org.springframework.test.util.ReflectionTestUtils;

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

      // A thread that waited would have returned only when the relay had timed out.
      assertThat(
              (Map<?, ?>)
                  ReflectionTestUtils.getField(
                      context.getBean(TransactionalOutbox.class), "relaying"))
          .hasSize(1);
      assertThat(ownTable().idsAfter(null)).contains(internal(id));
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
      Thread submitter = Thread.ofPlatform().start(scans);
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  scans.isDone()
                      || (writer.stats().queued() > 1
                          && submitter.getState() == Thread.State.WAITING));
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

  @Test
  void rowThatIsRelayedTwiceRunsOnce() throws Exception {
    PeerCoordination peer = context.getBean(Peer.class).coordination();
    JobSpec job = jobForLetter("twice");
    SqlJobStore store = context.getBean(Peer.class).store();

    Stream.generate(() -> store.relay(peer.admission().entry(job), null).exceptionally(_ -> null))
        .limit(2)
        .toList()
        .forEach(CompletableFuture::join);
    assertThat(letter(ClientViews.id(job.id()))).isEqualTo("Dear twice");
    store.relay(peer.admission().entry(job), null).exceptionally(_ -> null).join();
    leaveRow(ownTable(), job);
    awaitArrivals();

    assertThat(letter(jobs.submit("letter", "later"))).isEqualTo("Dear later");
    assertThat(context.getBean(Letters.class).written).containsOnlyOnce("twice");
  }

  /** The other instance may have relayed the job already, and its client may have deleted it. */
  @Test
  void rowOfALongTransactionIsLeftToItsInstanceAfterTheCommit() throws Exception {
    JobSpec job = jobForLetter("slow");
    Duration grace = Duration.ofSeconds(2);
    await().until(() -> System.currentTimeMillis() - job.id().epochMillis() > grace.toMillis());
    long commit = System.nanoTime();

    leaveRow(ownTable(), job);
    await().atMost(PATIENCE).until(() -> jobs.find(ClientViews.id(job.id())).isPresent());

    assertThat(Duration.ofNanos(System.nanoTime() - commit)).isGreaterThanOrEqualTo(grace);
    awaitArrivals();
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
        IntStream.rangeClosed(0, OutboxTable.PAGE)
            .mapToObj(_ -> leaveRow(ownTable(), jobForLetter("refused", after)))
            .toList();
    JobId behind = leaveRow(ownTable(), "behind");

    await().atMost(PATIENCE).until(() -> jobs.find(behind).isPresent());

    assertThat(ownTable().find(internal(refused.getFirst()))).isPresent();
    assertThat(ownTable().find(internal(refused.getLast()))).isPresent();
    return refused.getLast();
  }

  @Test
  void sweepRelaysRowsLeftByACrashAndLeavesThoseOfAnotherStore() throws Exception {
    OutboxTable foreign = table(UUID.randomUUID().toString());
    JobId ofOtherStore = leaveRow(foreign, "foreign");
    JobId left = leaveRow(ownTable(), "left");

    assertThat(letter(left)).isEqualTo("Dear left");
    awaitArrivals();
    assertThat(context.getBean(Letters.class).written).containsOnlyOnce("left");
    assertThat(foreign.idsAfter(null)).containsExactly(internal(ofOtherStore));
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
    assertThat(table.idsAfter(null)).containsExactly(internal(id));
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
    var request = new JobRequest(new WorkType("letter"), payload, options, "a", null);
    Submission answer =
        context
            .getBean(Peer.class)
            .coordination()
            .admission()
            .admitInTransaction(
                request, _ -> true, (entry, _) -> new Submission.Accepted(Job.submitted(entry)));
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
    await().atMost(PATIENCE).until(() -> ownTable().idsAfter(null).isEmpty());
  }
}
