package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.StoredJobs.SELF;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Fills PostgreSQL with a backlog in each awkward shape, and checks by EXPLAIN ANALYZE that no
 * statement of the store reads more than its portion. The nightly run sets {@code
 * -Dbacklog.jobs=200000}.
 */
@Tag("slow")
class PostgresBacklogTest {
  private static final int JOBS = Integer.getInteger("backlog.jobs", 20_000);

  /** No step of a plan may handle more rows. It is twice the largest portion. */
  private static final int MAX_ROWS = 2_000;

  private static final int PAGES_PER_STATEMENT = 80;

  /** An update finds its row, and then descends into each index. */
  private static final int PAGES_PER_ROW = 48;

  /** A count reads an index, and looks up one job of each lane. */
  private static final int PAGES_PER_COUNTED_JOB = 12;

  /** Half of the jobs share one file, and each of the others has its own. */
  private static final String FILES =
      """
      INSERT INTO file_uses SELECT id, CASE WHEN due_at % 2 = 0 THEN id(7) ELSE id END, 'RESULT', client, 1, '', 1, 2, due_at, parent,
        due_at FROM jobs;
      INSERT INTO client_files SELECT DISTINCT digest, client, state, since, size FROM file_uses;
      INSERT INTO downloads SELECT job, digest FROM file_uses;
      INSERT INTO changed_jobs SELECT id, 0 FROM jobs;
      INSERT INTO changed_files SELECT digest, client, 0 FROM client_files;
      INSERT INTO blobs SELECT DISTINCT digest, digest, 1, 1, 0, 0 FROM file_uses;
      INSERT INTO blob_parts SELECT id, 0, 0, '' FROM blobs
      """;

  private static final String TREE =
      """
      INSERT INTO fan_outs (job, root, depth, requester) VALUES (id(0), id(0), 1, 'me');
      INSERT INTO children SELECT parent, due_at, id, coalesce(counted * due_at, 0) FROM jobs WHERE parent IS NOT NULL
      """;

  private static final String SETUP =
      """
      SET search_path = grapevine; SET jit = off; SET statement_timeout = '5min';
      CREATE FUNCTION id(n int) RETURNS bytea IMMUTABLE RETURN int8send(1) || int8send(n);
      CREATE FUNCTION ids(n int) RETURNS bytea[] RETURN ARRAY(SELECT id(generate_series(n, n + 199)));
      CREATE FUNCTION each(anyelement) RETURNS anyarray LANGUAGE sql AS 'SELECT array_fill($1, ARRAY[200])';
      DO $$ DECLARE name text; BEGIN
        FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'grapevine' LOOP
          EXECUTE format('ALTER TABLE %I SET UNLOGGED, SET (autovacuum_enabled = off)', name);
        END LOOP;
      END $$
      """;

  /** The columns of job n, unless its shape has other values. */
  private static final String PLAIN =
      "id=id(n), client='ada', type='echo', status='QUEUED', submitted_at=n, content_size=1,"
          + " waits_for='WORKER', lane=1, due_at=n, timeout=1e18, wake_at=1e18+n, version=1,"
          + " history='', payload_size=1";

  private static final String PREDECESSOR =
      "waits_for=NULL, outcome='SUCCEEDED', finished_at=1, awaited=1, result_type='text/plain',"
          + " result_digest='', result=''";

  enum Shape {
    ONE_KEY("concurrency_key='1', concurrency_limit=1, awaited=1, waits_for='KEY', wake_at=0"),
    ONE_KEY_NOT_DUE("concurrency_key='1', concurrency_limit=1, awaited=1, waits_for='TIME'"),
    MANY_KEYS(
        "concurrency_key=n, concurrency_limit=1, awaited=1, holds_key=1",
        """
        INSERT INTO unique_jobs SELECT id, id FROM jobs;
        INSERT INTO job_keys SELECT due_at, '', id, client, due_at, CASE WHEN due_at % 2 = 0 THEN 'FAILED' END FROM jobs
        """),
    MANY_TYPES("type='type-'||n, lane=n"),
    ONE_PREDECESSOR(
        "waits_for='PREDECESSOR', wake_at=n, payload_from=id(0)",
        """
        INSERT INTO job_predecessors SELECT id(0), id, 1 FROM jobs WHERE outcome IS NULL;
        INSERT INTO job_links SELECT predecessor, job FROM job_predecessors
        """),
    ALL_ARRIVING(
        "concurrency_key='1', concurrency_limit=1, waits_for='PREDECESSOR', payload_from=id(0)",
        "INSERT INTO job_arrivals SELECT id, due_at, sha256(''), '1', 0 FROM jobs WHERE outcome IS"
            + " NULL"),
    LARGE_PAYLOADS(
        "waits_for=NULL, status='SUCCEEDED', outcome='SUCCEEDED', finished_at=n, content_size=5000,"
            + " payload_size=5000"),
    WAITING_CHILDREN("parent=id(0)", TREE),
    UNCOUNTED_CHILDREN("parent=id(0), waits_for=NULL, outcome='SUCCEEDED', finished_at=n", TREE),
    COUNTED_CHILDREN(
        "parent=id(0), waits_for=NULL, outcome='SUCCEEDED', finished_at=n, counted=1", TREE),
    MANY_FILES(
        "parent=id(0), waits_for=NULL, outcome='SUCCEEDED', finished_at=n, counted=1", FILES),
    MANY_PARENTS(
        "waits_for='CHILDREN', status='RUNNING'",
        "INSERT INTO fan_outs SELECT id, id, 1, 'me', 0, wake_at FROM jobs"),
    MANY_SERIES(
        "waits_for=NULL, status='CANCELLED', outcome='CANCELLED', finished_at=n,"
            + " series=id(n-(n-1)%4), kept_as=CASE WHEN n%4=0 THEN 'FAILED' ELSE 'RETRIED' END,"
            + " retried_by=CASE WHEN n%4>0 THEN id(n+1) END",
        """
        INSERT INTO fan_outs (job, root, depth, requester, origin, generation, unusable)
        SELECT id, id, 1, 'me', series, (due_at - 1) % 4, 1 FROM jobs WHERE series IS NOT NULL
        """),
    ONE_DUE_TIME("waits_for='TIME', due_at=1, wake_at=1"),
    ALL_EXPIRED("due_at=1, wake_at=1", "INSERT INTO queues VALUES ('echo', 0, 1)"),
    ALL_CANCELLED("cancellation='not needed'"),
    ALL_DEAD(
        "waits_for=NULL, owner='gone', status='FAILED', outcome='FAILED', finished_at=n,"
            + " awaited=1");

    private final String columns;
    private final String furtherRows;

    Shape(String columns) {
      this(columns, "");
    }

    Shape(String columns, String furtherRows) {
      this.columns = columns;
      this.furtherRows = furtherRows;
    }
  }

  /** A line of {@code arguments.txt}. */
  private record Call(String kind, String name, String arguments) {
    String begin() {
      return kind.equals("write") ? TestPostgres.BEGIN_AS_WRITER : "BEGIN";
    }

    String execute() {
      return "EXECUTE " + name + arguments;
    }
  }

  private final Map<String, String> statements = new HashMap<>();
  private final JdbcTemplate sql = new JdbcTemplate();
  private final List<String> unbounded = new ArrayList<>();

  @BeforeEach
  void readStatements() throws IOException {
    for (String file :
        List.of(
            "rows/jobs.sql",
            "parents/trees.sql",
            "rows/series.sql",
            "files/files.sql",
            "sql/blobs.sql")) {
      Statements all = TestSql.statements(file, Dialect.POSTGRESQL);
      for (String name : QueryPlansTest.names(file)) {
        // Both jobs and copies of blobs are made due.
        statements.put(
            statements.containsKey(name) ? name + "_copies" : name, all.get(name).text());
      }
    }
  }

  @Test
  void everyStatementIsMeasured() throws IOException {
    assertThat(calls())
        .extracting(Call::name)
        .containsExactlyInAnyOrderElementsOf(statements.keySet());
  }

  @ParameterizedTest
  @EnumSource
  void backlogMakesNoStatementUnboundedAndLetsAnotherClientsJobRun(Shape shape) throws IOException {
    String url = TestPostgres.freshUrl();
    try (Database database = Database.open(DatabaseConfig.of(url));
        var connection = new SingleConnectionDataSource(url, true)) {
      sql.setDataSource(connection);
      sql.execute(SETUP);
      List<Call> calls = new ArrayList<>(calls());
      PolledList.all(database).forEach(list -> calls.add(callOf(list, shape)));
      List<Call> bounded = calls().stream().filter(call -> !call.kind().equals("count")).toList();
      calls.forEach(this::prepare);
      bounded.forEach(this::settlePlan);
      fill(shape);

      bounded.forEach(call -> check(call, shape + " with a plan for empty tables"));

      calls.forEach(call -> measure(call, shape + " without statistics"));
      sql.execute(
          "VACUUM ANALYZE jobs, submissions, job_keys, unique_jobs, job_predecessors, job_links,"
              + " job_arrivals, queues, fan_outs, children, file_uses, blobs, blob_parts,"
              + " client_files, changed_jobs, changed_files, downloads");
      calls.forEach(call -> measure(call, shape + " with statistics"));

      runJobOfAnotherClient(database);
      sql.execute("DROP SCHEMA grapevine CASCADE");
      assertThat(unbounded).isEmpty();
    }
  }

  /** All jobs have the same submission, so they can wait but could not run. */
  private void fill(Shape shape) {

    insertJobs(shape.columns, 1, JOBS);
    insertJobs(PREDECESSOR, 0, 0);
    sql.update(
        "INSERT INTO submissions SELECT id, ?, 'text/plain', sha256(''), NULL, '' FROM jobs",
        HistoryText.line(0, StoredJobs.submitted(1)));
    if (!shape.furtherRows.isEmpty()) {
      sql.execute(shape.furtherRows);
    }
  }

  private void insertJobs(String columns, int first, int last) {
    Map<String, String> values = new TreeMap<>();
    for (String column : (PLAIN + ", " + columns).split(", ", -1)) {
      String[] pair = column.split("=", 2);
      values.put(pair[0], pair[1]);
    }
    sql.execute(
        "INSERT INTO jobs (%s) SELECT %s FROM generate_series(%s, %s) n"
            .formatted(
                String.join(", ", values.keySet()),
                String.join(", ", values.values()),
                first,
                last));
  }

  private static List<Call> calls() throws IOException {
    String text =
        new ClassPathResource("arguments.txt", PostgresBacklogTest.class).getContentAsString(UTF_8);
    return Pattern.compile("(?m)^(\\w+) (\\w+)(.*)")
        .matcher(text)
        .results()
        .map(line -> new Call(line.group(1), line.group(2), line.group(3)))
        .toList();
  }

  private Call callOf(PolledList list, Shape shape) {
    String name = "list_" + list.name();
    statements.put(name, list.sql());
    StringJoiner arguments = new StringJoiner("', '", " ('", "')").setEmptyValue("");
    for (Object value : list.values()) {
      arguments.add(
          value instanceof byte[] id ? "\\x" + HexFormat.of().formatHex(id) : value.toString());
    }
    // These lists may pass all unfinished jobs, or all children or successors of one job.
    boolean isFiltered =
        switch (list.name()) {
          case "retrying" -> !shape.columns.contains("outcome=");
          case "own_running" -> shape == Shape.MANY_PARENTS;
          case "successors" -> shape == Shape.ONE_PREDECESSOR;
          default -> list.name().endsWith("_children") && shape.furtherRows.equals(TREE);
        };
    return new Call(isFiltered ? "count" : "read", name, arguments.toString());
  }

  private void prepare(Call call) {
    AtomicInteger parameters = new AtomicInteger();
    String text =
        Pattern.compile("\\?")
            .matcher(requireNonNull(statements.get(call.name())))
            .replaceAll(_ -> "\\$" + parameters.incrementAndGet());
    sql.execute("PREPARE " + call.name() + " AS " + text);
  }

  /** After five runs, PostgreSQL may change to a generic plan, which it then keeps. */
  private void settlePlan(Call call) {
    sql.execute(call.begin() + ("; EXPLAIN " + call.execute()).repeat(6) + "; ROLLBACK");
  }

  private void measure(Call call, String situation) {
    sql.execute("DEALLOCATE " + call.name());
    prepare(call);
    check(call, situation);
    if (!call.arguments().isEmpty()) {
      settlePlan(call);
      check(call, situation + ", in a later run");
    }
  }

  /** A first run may visit the index entries of earlier rollbacks, which it then marks as dead. */
  private void check(Call call, String situation) {
    excess(call, situation).flatMap(_ -> excess(call, situation)).ifPresent(unbounded::add);
  }

  /** Runs a statement, and describes its plan if it has read too much. */
  private Optional<String> excess(Call call, String situation) {
    sql.execute(call.begin());
    String plan =
        String.join(
            "\n",
            sql.queryForList(
                "EXPLAIN (ANALYZE, BUFFERS, COSTS OFF, TIMING OFF) " + call.execute(),
                String.class));
    sql.execute("ROLLBACK");
    // The first step includes the pages of all others.
    long pages =
        number(plan, "Buffers: shared(?: hit=(\\d+))?")
            + number(plan, "Buffers: shared(?: hit=\\d+)?(?: read=(\\d+))?");
    long rows = 0;
    for (String step : plan.split("->", -1)) {
      long perLoop = number(step, "rows=(\\d+)") + number(step, "Removed by Filter: (\\d+)");
      rows = Math.max(rows, Math.max(1, perLoop) * number(step, "loops=(\\d+)"));
    }
    return isBounded(call, rows, pages)
        ? Optional.empty()
        : Optional.of(
            "%s reads %s rows and %s pages for %s:\n%s\n"
                .formatted(
                    call.name(), rows, pages, situation, plan.replaceAll("'\\{.*?}'", "...")));
  }

  private static boolean isBounded(Call call, long rows, long pages) {
    if (call.kind().equals("count")) {
      return pages <= (long) PAGES_PER_COUNTED_JOB * JOBS;
    }

    long ids = call.arguments().contains("ids(") ? 200 : 0;
    return rows <= MAX_ROWS && pages <= PAGES_PER_STATEMENT + PAGES_PER_ROW * Math.max(rows, ids);
  }

  /** The group of the first match, or 0. */
  private static long number(String text, String pattern) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .findFirst()
        .map(found -> found.group(1))
        .map(Long::parseLong)
        .orElse(0L);
  }

  /** Plays the scheduler for one job, while the store is working on the backlog. */
  private static void runJobOfAnotherClient(Database database) {
    JobStoreConfig config =
        JobStores.config(Duration.ofDays(1), 1_000, 1 << 20, Duration.ofHours(1));
    InstantSource clock = InstantSource.fixed(Instant.EPOCH.plusNanos(1_000_000));
    JobEvent.Submitted job = StoredJobs.submitted(2, "bob", options -> options);
    long lane = Lanes.of(job.spec());
    Content result = JobSamples.content("done");
    try (SqlJobStore store = JobStores.open(database, SELF, config, clock)) {
      RecordingOwner owner = new RecordingOwner();
      Intakes.enqueue(store, job, null).join();
      store.own(owner);
      owner.await(LanesSeen.class, seen -> seen.lanes().stream().anyMatch(it -> it.lane() == lane));
      store.claim(StoredJobs.claimWithoutAwards(lane, 1));
      assertThat(owner.await(Claimed.class, _ -> true).jobs()).hasSize(1);
      for (JobEvent event : StoredJobs.success(2, result)) {
        store.append(event, event instanceof JobEvent.Concluded ? result : null).join();
      }
      assertThat(store.find(job.job()).orElseThrow().status()).isEqualTo(JobStatus.SUCCEEDED);
    }
  }
}
