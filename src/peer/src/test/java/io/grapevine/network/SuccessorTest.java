package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * An attempt outlives its requester. Another requester opens the same store, attaches to the
 * attempt at its worker, and collects its end. All jobs here are {@code AT_MOST_ONCE}, so one that
 * lost its attempt would fail.
 */
@Tag("slow")
class SuccessorTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Content PAYLOAD = Content.of("text/plain", "hello".getBytes(UTF_8));
  private static final JobStoreConfig SHORT_LEASE =
      JobStores.config(Duration.ofDays(1), 1_000, 1 << 20, Duration.ofSeconds(1));

  private final KeyPair firstKey = KeyPair.generate(new SecureRandom());
  private final KeyPair successorKey = KeyPair.generate(new SecureRandom());
  private final RawPeer other = new RawPeer();
  private final List<AutoCloseable> open = new ArrayList<>(List.of(other));
  private final AtomicInteger starts = new AtomicInteger();
  private final CountDownLatch gate = new CountDownLatch(1);
  private final TestPeer worker = worker();
  private volatile boolean workFails;
  @TempDir private Path directory;

  enum Exit {
    STOP,
    CRASH
  }

  private record Requester(TestPeer peer, SqlJobStore store, Database database) {
    void leave(Exit exit) {
      if (exit == Exit.CRASH) {
        // Nothing can be written any more from here on, and nothing can be sent.
        database.close();
        peer.kill();
      }
      peer.close();
      store.close();
      database.close();
    }
  }

  SuccessorTest() throws IOException {}

  @AfterEach
  void stop() throws Exception {
    gate.countDown();
    for (AutoCloseable one : open.reversed()) {
      one.close();
    }
    worker.close();
  }

  @ParameterizedTest
  @EnumSource
  void successorFollowsARunningAttempt(Exit exit) throws Exception {
    Requester first = requester(firstKey);
    JobId id = running(first);
    first.leave(exit);

    Requester successor = requester(successorKey);
    await()
        .atMost(LIMIT)
        .until(
            () ->
                successor.store.history(id).stream().anyMatch(JobEvent.Resumed.class::isInstance));
    gate.countDown();

    assertSucceededOnce(successor, id);
  }

  @ParameterizedTest
  @EnumSource
  void successorGetsAResultThatWasFinishedMeanwhile(Exit exit) throws Exception {
    JobId id = finishWithoutARequester(exit);

    assertSucceededOnce(requester(successorKey), id);
  }

  @ParameterizedTest
  @EnumSource
  void successorGetsAFailureThatHappenedMeanwhile(Exit exit) throws Exception {
    workFails = true;
    JobId id = finishWithoutARequester(exit);

    Job job = requester(successorKey).peer.finished(id);

    assertThat(job.status()).isEqualTo(JobStatus.FAILED);
    assertThat(job.outcome()).extracting("failure.code").isEqualTo(FailureCode.WORK_FAILED);
    assertThat(starts).hasValue(1);
  }

  @Test
  void wrongTokenNeitherAttachesToAnAttemptNorCancelsIt() throws Exception {
    Requester first = requester(firstKey);
    JobId id = running(first);
    JobEvent.Awarded award = awardOf(first, id);
    AwardToken wrong = new AwardToken(award.token().high(), award.token().low() ^ 1);

    assertDeclined(presentAndCancel(other, award, wrong, 99), DeclineReason.NO_BID);

    gate.countDown();
    assertSucceededOnce(first, id);
  }

  @Test
  void tokenWithoutAHigherTakeOverNumberIsDeclined() throws Exception {
    Requester first = requester(firstKey);
    JobId id = running(first);
    JobEvent.Awarded award = awardOf(first, id);

    assertDeclined(presentAndCancel(other, award, award.token(), 0), DeclineReason.NO_BID);

    gate.countDown();
    assertSucceededOnce(first, id);
  }

  @Test
  void wrongTokenNeitherFetchesNorDeletesAKeptResult() throws Exception {
    JobId id = finishWithoutARequester(Exit.STOP);
    JobEvent.Awarded award;
    try (Database database = database();
        SqlJobStore store = store(database, firstKey)) {
      award = awardIn(store.history(id));
    }

    assertDeclined(presentAndCancel(other, award, new AwardToken(0, 0), 99), DeclineReason.NO_BID);

    assertSucceededOnce(requester(successorKey), id);
  }

  private JobId finishWithoutARequester(Exit exit) throws IOException {
    Requester first = requester(firstKey);
    JobId id = running(first);
    first.leave(exit);
    gate.countDown();
    await().atMost(LIMIT).until(() -> worker.coordination.snapshot().running() == 0);
    return id;
  }

  private JobId running(Requester requester) {
    JobOptions options =
        JobOptions.builder().delivery(Delivery.AT_MOST_ONCE).timeout(Duration.ofMinutes(5)).build();
    Submission answer =
        requester.peer.coordination.submit(
            new JobRequest(ScriptedRunner.ECHO, PAYLOAD, options, "", null));
    JobId id = ((Submission.Accepted) answer).job().id();
    await().atMost(LIMIT).until(() -> starts.get() == 1);
    return id;
  }

  private static JobEvent.Awarded awardOf(Requester requester, JobId id) {
    return awardIn(requester.store.history(id));
  }

  private static JobEvent.Awarded awardIn(List<JobEvent> history) {
    return (JobEvent.Awarded)
        history.stream().filter(JobEvent.Awarded.class::isInstance).toList().getLast();
  }

  /** Poses as a successor, sends a cancellation right behind the award, and reads the answer. */
  private WorkMessage presentAndCancel(
      RawPeer peer, JobEvent.Awarded award, AwardToken token, int takeOver) throws IOException {
    try (RawWorkStream stream =
        new RawWorkStream(peer.open(worker.network, Topics.WORK_PROTOCOL))) {
      stream.send(
          new WorkMessage.Award(
              award.attempt(),
              award.reservation(),
              new AwardCredential(firstKey.peerId(), token, takeOver),
              ScriptedRunner.ECHO,
              PAYLOAD.size(),
              PAYLOAD.digest(),
              Bytes.wrap(new byte[Digest.SIZE_BYTES]),
              LIMIT,
              LIMIT,
              0,
              null,
              false,
              0,
              Map.of(),
              false));
      stream.send(new WorkMessage.Cancel("stolen"));
      return stream.read();
    }
  }

  private static void assertDeclined(WorkMessage answer, DeclineReason reason) {
    assertThat(answer)
        .isInstanceOfSatisfying(
            WorkMessage.Decline.class, it -> assertThat(it.reason()).isEqualTo(reason));
  }

  private void assertSucceededOnce(Requester requester, JobId id) throws InterruptedException {
    Job job = requester.peer.finished(id);
    assertThat(job.status()).as("%s", requester.store.history(id)).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.attempts()).hasSize(1);
    assertThat(starts).hasValue(1);
    assertThat(requester.store.result(id)).contains(PAYLOAD);
  }

  private Requester requester(KeyPair identity) throws IOException {
    Database database = database();
    SqlJobStore store = store(database, identity);
    Requester requester = new Requester(TestPeer.requester(identity, store), store, database);
    open.add(() -> requester.leave(Exit.STOP));
    worker.connect(requester.peer);
    return requester;
  }

  private Database database() {
    return Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("jobs.db")));
  }

  private static SqlJobStore store(Database database, KeyPair identity) {
    return JobStores.open(database, identity.peerId(), SHORT_LEASE, InstantSource.system());
  }

  private TestPeer worker() throws IOException {
    ScriptedRunner runner = new ScriptedRunner(this::work);
    var config = Settings.worker(runner.concurrency()).config();
    return TestPeer.of(Networks.OWN, setup -> setup.worker(config, runner));
  }

  private Content work(Content payload) throws InterruptedException {
    starts.incrementAndGet();
    if (!gate.await(1, TimeUnit.MINUTES) || workFails) {
      throw new IllegalStateException("the work has failed");
    }
    return payload;
  }
}
