package io.grapevine.storage.queue;

import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.Payee;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores pauses and rate limits, and enforces them in the transaction of each award.
 *
 * <p>A rate limit is a sliding window. For example, with a limit of 100 jobs per minute, 100 jobs
 * may start immediately, and each start counts against the limit for one minute. Unlike a token
 * bucket or a fixed window, this never allows 200 starts within one minute. Starts are aggregated
 * in time buckets that expire as a whole, so the effective rate is up to one percent below the
 * limit. A retried commit counts its starts twice, which also errs on the safe side.
 */
public final class SqlQueues implements Queues {
  private static final Logger LOG = LoggerFactory.getLogger(SqlQueues.class);
  private static final int BUCKETS = 100;
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private final Database database;
  private final Statements sql;
  private final QueueCounts counts;
  private final InstantSource clock;
  private final Runnable changed;

  private volatile Map<WorkType, Rules> latest = Map.of();
  private volatile Set<WorkType> loggedAsPaused = Set.of();

  /**
   * A snapshot of one queue's rules.
   *
   * @param growsIn the time until the rate limit may allow more starts
   */
  record Rules(
      WorkType type,
      StartBudget startBudget,
      @Nullable Rate rate,
      Duration growsIn,
      Defaults defaults) {}

  /** The action {@code changed} makes all requesters reload the rules. */
  public SqlQueues(Database database, QueueCounts counts, InstantSource clock, Runnable changed) {
    this.database = database;
    this.sql = database.statements(SqlQueues.class, "queues.sql");
    this.counts = counts;
    this.clock = clock;
    this.changed = changed;
  }

  /** Reads the rules of all queues that have ever been configured. */
  Map<WorkType, Rules> loadRules() {
    long now = Columns.nanos(clock.instant());
    Map<WorkType, Rules> all =
        database
            .list(sql.get("select_rules").with("now", now), (row, _) -> rules(row, now))
            .stream()
            .collect(Collectors.toMap(Rules::type, rules -> rules));
    latest = all;
    return all;
  }

  /**
   * Like {@link #loadRules}, but also logs pauses and resumptions. Only the polling thread calls
   * this, so they are logged in order.
   */
  Collection<Rules> poll() {
    Collection<Rules> all = loadRules().values();
    Set<WorkType> paused = new HashSet<>();
    for (Rules rules : all) {
      boolean isPaused = rules.startBudget().isPaused();
      if (isPaused) {
        paused.add(rules.type());
      }
      if (isPaused != loggedAsPaused.contains(rules.type())) {
        LOG.info("The queue of {} is {}", rules.type(), isPaused ? "paused" : "resumed");
      }
    }
    loggedAsPaused = paused;
    return all;
  }

  private static Rules rules(ResultSet row, long now) throws SQLException {
    boolean isPaused = row.getInt("paused") == 1;
    long changedAt = row.getLong("changed_at");
    Duration resumedAgo = row.wasNull() || isPaused ? null : Duration.ofNanos(now - changedAt);
    int jobs = row.getInt("rate_jobs");
    Rate rate = row.wasNull() ? null : new Rate(jobs, Duration.ofNanos(row.getLong("rate_per")));
    int maxStarts = rate == null ? StartBudget.UNLIMITED : jobs;
    long used = row.getLong("used");
    return new Rules(
        new WorkType(row.getString("type")),
        new StartBudget(
            isPaused,
            resumedAgo,
            (int) Math.max(0, maxStarts - used),
            maxStarts,
            row.getLong("reward")),
        rate,
        rate == null
            ? Rate.MAX_PER
            : rate.per().minusNanos(used == 0 ? 0 : now - row.getLong("oldest")),
        defaults(row));
  }

  private static Defaults defaults(ResultSet row) throws SQLException {
    long timeout = row.getLong("attempt_timeout");
    int attempts = row.getInt("max_attempts");
    long initialBackoff = row.getLong("backoff_initial");
    return new Defaults(
        timeout == 0 ? null : Duration.ofNanos(timeout),
        attempts == 0 ? null : attempts,
        initialBackoff == 0
            ? null
            : new BackoffPolicy(
                Duration.ofNanos(initialBackoff), Duration.ofNanos(row.getLong("backoff_max"))));
  }

  /** The defaults of a type as of the latest poll. Does not block. */
  public Defaults defaultsOf(WorkType type) {
    Rules rules = latest.get(type);
    return rules == null ? Defaults.NONE : rules.defaults();
  }

  @Override
  public void setDefaults(WorkType type, Defaults defaults) {
    Duration timeout = defaults.attemptTimeout();
    BackoffPolicy backoff = defaults.backoff();
    change(
        type,
        sql.get("set_defaults")
            .with("attempt_timeout", timeout == null ? null : NANOSECONDS.convert(timeout))
            .with("max_attempts", defaults.maxAttempts())
            .with(
                "backoff_initial", backoff == null ? null : NANOSECONDS.convert(backoff.initial()))
            .with("backoff_max", backoff == null ? null : NANOSECONDS.convert(backoff.max()))
            .with("type", type));
  }

  /**
   * Counts an award against the rate limit, within the award's transaction. Returns false if the
   * queue is paused or the limit is reached.
   */
  public boolean tryStart(WriteBatch batch, WorkType type) throws SQLException {
    return startUpTo(batch, type, 1) == 1;
  }

  /**
   * Acquires the locks needed to enforce a queue's pause or rate limit. Returns false, without
   * locking, if the queue has neither.
   */
  boolean lockRules(WriteBatch batch, WorkType type) throws SQLException {
    if (batch.exists(sql.get("is_unrestricted").with("type", type))) {
      return false;
    }
    StoreLock.KEYS_AND_RATES.acquire(batch);
    var _ = batch.exists(sql.get("lock_rates"));
    return true;
  }

  /**
   * Reserves up to {@code wanted} starts, as far as the queue's rules allow, and returns the number
   * reserved.
   */
  int startUpTo(WriteBatch batch, WorkType type, int wanted) throws SQLException {
    if (wanted == 0 || !lockRules(batch, type)) {
      return wanted;
    }
    long now = Columns.nanos(clock.instant());
    Rules rules =
        batch
            .query(
                sql.get("select_rules_of_type").with("now", now).with("type", type),
                (row, _) -> rules(row, now))
            .getFirst();
    int starts =
        rules.startBudget().isPaused() ? 0 : Math.min(wanted, rules.startBudget().starts());
    if (starts > 0 && rules.rate() != null) {
      long period = rules.rate().per().toNanos();
      long bucket = period / BUCKETS;
      batch.execute(
          sql.get("count_starts")
              .with("type", type)
              .with("at", Math.ceilDiv(now, bucket) * bucket)
              .with("starts", starts));
      batch.add(sql.get("forget_starts").with("type", type).with("up_to", now - period));
    }
    return starts;
  }

  @Override
  public Map<WorkType, State> all() {
    Map<WorkType, State> all =
        new HashMap<>(StoreFailures.read(() -> counts.byType(clock.instant())));
    for (Rules rules : loadRules().values()) {
      State jobs = all.getOrDefault(rules.type(), State.EMPTY);
      all.put(
          rules.type(),
          new State(
              jobs.waiting(),
              jobs.longestWait(),
              jobs.scheduled(),
              jobs.running(),
              jobs.dead(),
              rules.startBudget().isPaused(),
              rules.rate(),
              rules.startBudget().reward(),
              rules.defaults()));
    }
    all.values().removeIf(State.EMPTY::equals);
    return all;
  }

  @Override
  public void setPaused(WorkType type, boolean isPaused) {
    change(
        type,
        sql.get("set_paused")
            .with("paused", isPaused)
            .with("changed_at", clock.instant())
            .with("type", type));
  }

  @Override
  public List<Ends> endsSince(Instant start, Duration period) {
    return counts.endsSince(start, period);
  }

  @Override
  public void setRateLimit(WorkType type, @Nullable Rate limit) {
    change(
        type,
        sql.get("set_rate")
            .with("rate_jobs", limit == null ? null : limit.jobs())
            .with("rate_per", limit == null ? null : limit.per().toNanos())
            .with("type", type));
  }

  @Override
  public void setReward(WorkType type, long reward) {
    change(type, sql.get("set_reward").with("reward", reward).with("type", type));
  }

  @Override
  public List<Earnings> rewards(@Nullable String month) {
    Sql sums =
        sql.get("rewards")
            .with("first_month", requireNonNullElse(month, ""))
            .with("last_month", requireNonNullElse(month, "9999-12"));
    return database.list(sums, (row, _) -> earnings(row));
  }

  private static Earnings earnings(ResultSet row) throws SQLException {
    Long jobs = row.getObject("jobs") == null ? null : row.getLong("jobs");
    return new Earnings(
        row.getString("month"), Payee.parse(row.getString("payee")), row.getLong("total"), jobs);
  }

  private void change(WorkType type, Sql update) {
    Write write =
        batch -> {
          batch.add(sql.get("insert_queue").with("type", type));
          batch.add(update);
          Instant now = clock.instant();
          batch.add(sql.get("close_bucket").with("now", now).with("type", type));
        };
    StoreFailures.await(database.writer().submit(write), WRITE_TIMEOUT);
    changed.run();
    loadRules();
  }
}
