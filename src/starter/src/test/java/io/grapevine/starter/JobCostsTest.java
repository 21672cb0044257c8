package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobHandler;
import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.membership.Rights;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Topics;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.StorageProperties;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.work.WorkResult;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

/**
 * Counts what short jobs cost a requester and its worker, with real peers on loopback and
 * PostgreSQL. Times depend on the machine, but these numbers do not, so a change that adds a
 * commit, a signature or a message to each job fails here.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JobCostsTest {
  private static final int JOBS = BulkSubmission.MAX_JOBS;
  private static final JobRequest INCREMENT =
      new JobRequest(
          new WorkType("increment"),
          WorkResult.json(1).content(),
          JobOptions.DEFAULTS,
          "ada",
          null);

  private final TestApplications applications = new TestApplications();
  private String url;
  private Peer requester;
  private Peer worker;
  private Counter atRequester;
  private Counter atWorker;

  private enum Cost {
    /** Commits that have changed a job. */
    COMMITS,
    /** Statements that have changed a job. The server runs a JDBC batch once for each row. */
    STATEMENTS,
    /** Statements of the writer for any purpose, without its commits. */
    ALL_STATEMENTS,
    /** Rows of jobs that were written, in any of their tables. */
    ROWS,
    /** Commits for any purpose, which includes the ledger and periodic work. */
    ALL_COMMITS,
    /** Streams that were opened for the work protocol. */
    STREAMS,
    /** Frames on the work streams. */
    FRAMES,
    /** Awards, results and other messages within those. */
    PARTS,
    /** Receipts within those. */
    RECEIPTS,
    /** Signed lists of receipts. */
    SIGNATURES
  }

  @BeforeAll
  void start(@TempDir Path data) throws Exception {
    var first = applications.start(settings(data, "requester"), Counted.class);
    url = first.getEnvironment().getRequiredProperty("database.url");
    requester = first.getBean(Peer.class);
    atRequester = first.getBean(Counter.class);
    String invitation =
        "grapevine.network.invitation="
            + first.getBean(Membership.class).invite(Rights.parse(",increment")).toLine();
    var second =
        applications.start(settings(data, "worker", invitation), Counted.class, Handler.class);
    worker = second.getBean(Peer.class);
    atWorker = second.getBean(Counter.class);
  }

  private static List<String> settings(Path data, String role, String... further) {
    List<String> all = new ArrayList<>(List.of(further));
    all.add("grapevine.roles=" + role);
    all.add("grapevine.storage.url=memory");
    return TestApplications.instance(
        data.resolve(role),
        role.equals("requester")
            ? TestPostgres.freshUrl()
            : "jdbc:sqlite:" + data.resolve("worker.db"),
        all.toArray(String[]::new));
  }

  @AfterAll
  void stop() {
    applications.close();
  }

  /**
   * The first jobs also pay for an offer and for opening streams, and so does a job after a stall
   * of the machine. Therefore jobs are run until one has found everything warm. The requester sends
   * the award, the payload and an acknowledgement, and the worker its confirmation and the result.
   */
  @Test
  void loneJobCostsTwoCommitsOneSignatureAndFiveMessages() {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .untilAsserted(
            () -> {
              runAlone();
              Map<Cost, Long> ofRequester = atRequester.take();
              Map<Cost, Long> ofWorker = atWorker.take();

              assertThat(ofRequester)
                  .containsAllEntriesOf(
                      Map.of(
                          Cost.COMMITS,
                          2L,
                          Cost.STATEMENTS,
                          3L,
                          Cost.ROWS,
                          3L,
                          Cost.STREAMS,
                          0L,
                          Cost.PARTS,
                          3L));
              assertThat(ofWorker)
                  .containsAllEntriesOf(
                      Map.of(Cost.COMMITS, 0L, Cost.PARTS, 2L, Cost.SIGNATURES, 1L));
            });
  }

  /**
   * One by one, each waiting job would cost two commits, a signature and two frames in each
   * direction. How many jobs share one of these depends on the machine, so the bounds are generous.
   */
  @Test
  void thousandWaitingJobsShareCommitsSignaturesAndMessages() throws Exception {
    for (int warm = 0; warm < 20; warm++) {
      runAlone();
    }
    atRequester.take();
    atWorker.take();

    var bulk =
        (BulkSubmission.Accepted)
            requester.coordination().submitAll(Collections.nCopies(JOBS, INCREMENT));
    for (Job job : bulk.jobs()) {
      awaitSuccess(job);
    }

    Map<Cost, Long> ofRequester = atRequester.take();
    Map<Cost, Long> ofWorker = atWorker.take();
    // The submission, the state, the award and the outcome. The start is written by itself only if
    // the result takes a while, and an award is repeated only if its credit has expired.
    assertThat(ofRequester.get(Cost.ROWS)).isBetween(4L * JOBS, 6L * JOBS);
    long commits = requireNonNull(ofRequester.get(Cost.COMMITS));
    assertThat(ofRequester.get(Cost.ALL_COMMITS)).isLessThan(JOBS * 3L / 4);
    assertThat(ofRequester.get(Cost.STATEMENTS)).isLessThan(JOBS);
    assertThat(ofRequester.get(Cost.STATEMENTS)).isLessThan(4 * commits);
    assertThat(ofRequester.get(Cost.ALL_STATEMENTS))
        .isLessThan(12 * requireNonNull(ofRequester.get(Cost.ALL_COMMITS)));
    assertThat(ofRequester.get(Cost.STREAMS)).isLessThanOrEqualTo(1);
    assertThat(ofRequester.get(Cost.FRAMES)).isLessThan(JOBS);
    assertThat(ofWorker.get(Cost.FRAMES)).isLessThan(JOBS);
    assertThat(ofWorker.get(Cost.RECEIPTS)).isGreaterThanOrEqualTo(JOBS);
    assertThat(ofWorker.get(Cost.SIGNATURES)).isLessThan(JOBS * 3L / 4);
  }

  /** The application waits for each round trip while it holds its locks. */
  @Test
  void jobInATransactionCostsOneRoundTripAndTwoRows() throws Exception {
    Job model = runAlone();
    JobId id = JobId.at(1, 2, 3);
    var entry =
        new JobEvent.Submitted(
            id,
            model.submittedAt(),
            model.spec().withId(id).withPayload(INCREMENT.payload()),
            requester.peerId());
    Counter counter = new Counter();
    try (Connection transaction = DriverManager.getConnection(url)) {
      transaction.setAutoCommit(false);
      var _ =
          requester
              .backend()
              .intake()
              .add(counter.around(transaction), List.of(new NewJob(entry, null)));
    }

    assertThat(counter.take()).containsEntry(Cost.ALL_STATEMENTS, 1L).containsEntry(Cost.ROWS, 2L);
  }

  @Test
  void workerOnlyPeerNeitherSubscribesToNorFetchesOutcomes() throws Exception {
    Job job = runAlone();

    assertThat(requester.network().gossip().subscribers(Topics.OUTCOMES)).isEmpty();
    assertThat(worker.ledgerSync()).isNull();
    assertThat(hasOutcome(worker, job)).isFalse();
  }

  /** Runs one job, and waits until its outcome is in the requester's ledger. */
  private Job runAlone() throws InterruptedException {
    Job job = ((Submission.Accepted) requester.coordination().submit(INCREMENT)).job();
    awaitSuccess(job);
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> hasOutcome(requester, job));
    return job;
  }

  private void awaitSuccess(Job job) throws InterruptedException {
    assertThat(requester.coordination().await(job.id(), PATIENCE))
        .map(Job::status)
        .contains(JobStatus.SUCCEEDED);
  }

  private boolean hasOutcome(Peer peer, Job job) {
    return peer.ledger().find(requester.peerId(), job.id()).isPresent();
  }

  /** The built-in type echo would take a short cut that the jobs of applications do not have. */
  static class Handler {
    @JobHandler("increment")
    int increment(int number) {
      return number + 1;
    }
  }

  /** Gives a peer a store and an observer that count. */
  static class Counted {
    @Bean
    Counter counter() {
      return new Counter();
    }

    @Bean
    @Primary
    Persistence countedStore(
        @Value("${database.url}") String url,
        StorageProperties storage,
        JobProperties jobs,
        Counter counter) {
      Database database =
          Database.open(DatabaseConfig.of(url), real -> () -> counter.around(real.connect()));
      return new Persistence(database, storage.toJobStore(), jobs.outcomesKept());
    }

    @Bean
    @Primary
    PeerObservers countingObservers(Counter counter) {
      return new PeerObservers(counter, List.of(), JobTracing.NONE);
    }
  }

  /** Counts the costs of one peer. */
  static final class Counter implements NetworkObserver {
    private static final Pattern CHANGES_JOBS =
        Pattern.compile("(INSERT INTO|UPDATE|DELETE FROM) (\\S+\\.)?(job|submission|content)");

    private final Map<Cost, Long> counts = new EnumMap<>(Cost.class);
    private final AtomicBoolean hasChangedJobs = new AtomicBoolean();

    private synchronized void add(Cost cost, long amount) {
      counts.merge(cost, amount, Long::sum);
    }

    /** Returns the costs since the last call. */
    private synchronized Map<Cost, Long> take() {
      Map<Cost, Long> taken = new EnumMap<>(Cost.class);
      for (Cost cost : Cost.values()) {
        taken.put(cost, counts.getOrDefault(cost, 0L));
      }
      counts.clear();
      return taken;
    }

    @Override
    public void workFrameSent(int messages, int receipts) {
      add(Cost.FRAMES, 1);
      add(Cost.PARTS, messages);
      add(Cost.RECEIPTS, receipts);
      add(Cost.SIGNATURES, receipts > 0 ? 1 : 0);
    }

    @Override
    public void streamOpened(String protocol, boolean outbound) {
      add(Cost.STREAMS, protocol.contains("/work") ? 1 : 0);
    }

    private Connection around(Connection real) {
      return proxy(
          Connection.class,
          (_, method, arguments) -> {
            if (method.getName().equals("commit")) {
              add(Cost.ALL_COMMITS, 1);
              add(Cost.COMMITS, hasChangedJobs.getAndSet(false) ? 1 : 0);
            }
            boolean changesJobs =
                method.getName().equals("prepareStatement")
                    && CHANGES_JOBS.matcher((String) arguments[0]).find();
            Object answer = call(real, method, arguments);
            return answer instanceof PreparedStatement statement
                ? around(statement, (String) arguments[0], changesJobs)
                : answer;
          });
    }

    private PreparedStatement around(PreparedStatement real, String sql, boolean changesJobs) {
      // The writer sends queries ahead of a change in the same text. Their rows were only read.
      AtomicLong queriesAhead = new AtomicLong();
      return proxy(
          PreparedStatement.class,
          (_, method, arguments) -> {
            Object answer = call(real, method, arguments);
            if (changesJobs
                && method.getName().equals("getUpdateCount")
                && answer instanceof Integer rows) {
              add(Cost.ROWS, rows);
            }
            if (method.getName().equals("getMoreResults")) {
              queriesAhead.decrementAndGet();
            }
            if (!method.getName().startsWith("execute")) {
              return changesJobs && queriesAhead.get() == 0 && answer instanceof ResultSet returned
                  ? around(returned)
                  : answer;
            }
            queriesAhead.set(sql.chars().filter(it -> it == ';').count());
            int statements = answer instanceof int[] batch ? batch.length : 1;
            add(Cost.ALL_STATEMENTS, statements);
            if (!changesJobs) {
              return answer;
            }
            hasChangedJobs.set(true);
            add(Cost.STATEMENTS, statements);
            return switch (answer) {
              case int[] rows -> {
                add(Cost.ROWS, IntStream.of(rows).sum());
                yield rows;
              }
              case Integer rows when method.getName().equals("executeUpdate") -> {
                add(Cost.ROWS, rows);
                yield rows;
              }
              case ResultSet returned -> around(returned);
              case null, default -> answer;
            };
          });
    }

    /** A statement with RETURNING has written each row that it returns. */
    private ResultSet around(ResultSet real) {
      return proxy(
          ResultSet.class,
          (_, method, arguments) -> {
            Object answer = call(real, method, arguments);
            add(Cost.ROWS, method.getName().equals("next") && Boolean.TRUE.equals(answer) ? 1 : 0);
            return answer;
          });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
      return type.cast(
          Proxy.newProxyInstance(Counter.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static @Nullable Object call(Object real, Method method, Object[] arguments)
        throws Throwable {
      try {
        return method.invoke(real, arguments);
      } catch (InvocationTargetException failed) {
        throw failed.getCause();
      }
    }
  }
}
