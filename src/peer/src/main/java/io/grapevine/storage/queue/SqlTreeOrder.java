package io.grapevine.storage.queue;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.queue.StoredQueue.Reason;
import io.grapevine.coordination.tree.TreeOrder;
import io.grapevine.files.DiskQuota;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Comparables;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.sql.BlobStore;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Prioritizes older job trees over newer ones when the store's folder is low on disk space.
 *
 * <p>When only a quarter of the space for files is left, only the <em>leaders</em> make progress.
 * These are each client's oldest split job of each type and, recursively, its oldest children that
 * split. Jobs of other trees are not claimed, and their results are not accepted. Only a leader can
 * fail for lack of space. This depth-first order bounds the space in use, as in Cilk (Blumofe and
 * Leiserson, 1999).
 *
 * <p>For example, thirty videos take 40 GB of 100 GB, and each needs another 15 GB until its parts
 * are joined. Splitting them all would fill the disk before any could finish. Instead, splitting
 * stops when 25 GB are left, which is enough for the oldest video. When that video finishes, it
 * frees space for the next.
 *
 * <p>Leaders are derived from the job rows, so no extra state is stored, and no queries run while
 * there is enough space. Thread-safe.
 */
public final class SqlTreeOrder implements TreeOrder {
  /** Maximum number of jobs considered at a time, per leader and per lane. */
  private static final int WINDOW = 1_000;

  /**
   * Maximum number of leaders per client. A limit is needed because a client can use any number of
   * work types.
   */
  private static final int MAX_LEADERS = 100;

  private static final int MAX_REMEMBERED = 10_000;

  private final Database database;
  private final SqlJobFiles files;
  private final Statements sql;

  /**
   * The work types that are known to split. Jobs of these types are treated as split jobs even
   * before they run.
   */
  private final Set<String> splittingTypes = Collections.newSetFromMap(boundedMap());

  /**
   * For each client, the size of the files produced by its latest split, or of a larger result that
   * was rejected since then. The client's other trees start only if this much extra space is
   * available, because otherwise their results would be rejected too.
   */
  private final Map<String, Margin> margins = boundedMap();

  /** For each job in a leader's tree that ran out of space, the most recent cause. */
  private final Map<JobId, Cause> causes = boundedMap();

  private record Margin(long bytes, JobId job) {}

  private record Row(
      JobId id,
      @Nullable JobId parent,
      String client,
      String type,
      long lane,
      @Nullable Reason waitsFor,
      boolean isBatch) {
    static Row of(ResultSet row, int number) throws SQLException {
      String waitsFor = row.getString("waits_for");
      return new Row(
          Columns.job(row, "id"),
          row.getBytes("parent") == null ? null : Columns.job(row, "parent"),
          row.getString("client"),
          row.getString("type"),
          row.getLong("lane"),
          waitsFor == null ? null : Reason.valueOf(waitsFor),
          row.getBytes("batch") != null);
    }
  }

  /**
   * A group of one client's split jobs that has a single leader: the roots or siblings of the same
   * work type.
   */
  private record Group(@Nullable JobId parent, String type) {}

  public SqlTreeOrder(Database database, SqlJobFiles files) {
    this.database = database;
    this.files = files;
    this.sql = database.statements(SqlTreeOrder.class, "order.sql");
  }

  private static <K, V> Map<K, V> boundedMap() {
    return Collections.synchronizedMap(new BoundedMap<>(MAX_REMEMBERED));
  }

  // Space

  private boolean isInFolder() {
    return database.blobs().place() == BlobStore.Place.FOLDER;
  }

  private DiskQuota quota() {
    return database.folder().quota();
  }

  /**
   * Returns a quarter of the total space for files. That total is the remaining space plus the size
   * of the non-evictable files.
   */
  private long quarter(long left) {
    return (left + files.neededBytes() + quota().reclaimer().expiringBytes()) / 4;
  }

  private boolean isShort(String client, Supplier<Long> left) {
    if (!isInFolder()) {
      return false;
    }
    long quarter = quarter(left.get());
    Margin margin = margins.get(client);
    // Discard a large margin once its job has finished. Otherwise even an empty disk could count as
    // low on space.
    if (margin != null
        && margin.bytes() > quarter
        && query(sql.get("unfinished_job").with("job", margin.job())).isEmpty()) {
      margins.remove(client, margin);
      margin = null;
    }
    return left.get() - (margin == null ? 0 : margin.bytes()) < quarter;
  }

  // Results

  @Override
  public void splits(JobSpec job, long bytes) {
    splittingTypes.add(job.type().name());
    if (job.parent() == null) {
      margins.put(job.client(), new Margin(bytes, job.id()));
    }
  }

  @Override
  public boolean isOfTree(JobSpec job) {
    return job.parent() != null || splittingTypes.contains(job.type().name());
  }

  @Override
  public boolean admits(JobSpec job, boolean isList, long bytes) {
    if (!isInFolder()) {
      return true;
    }
    long left = quota().spaceLeft();
    if (left < quarter(left + bytes) && !leads(job, isList)) {
      return false;
    }
    causes.remove(job.id());
    // Charge the bytes now. Otherwise the total space for files would appear smaller until the next
    // count.
    files.charge(job.client(), bytes);
    return true;
  }

  @Override
  public Cause refused(JobSpec job, boolean isList, long bytes) {
    return isInFolder() ? lacksSpace(job, isList, bytes, -quota().spaceLeft()) : Cause.DISK_FULL;
  }

  @Override
  public Cause ranOutOfSpace(JobSpec job) {
    if (!isInFolder()) {
      return Cause.DISK_FULL;
    }
    // The result size of an aborted run is unknown, so assume that it needs the full quarter that
    // is reserved for leaders.
    long left = quota().spaceLeft();
    boolean isList = splittingTypes.contains(job.type().name());
    return lacksSpace(job, isList, left, quarter(left) - left);
  }

  /** Like {@link #ranOutOfSpace}, for a parent that cannot store its children or their results. */
  public Cause stepRanOutOfSpace(JobId parent) {
    Optional<Row> root = isInFolder() ? rootOf(parent) : Optional.empty();
    if (root.isEmpty()) {
      return Cause.DISK_FULL;
    }
    long left = quota().spaceLeft();
    return snapshot().leadersOf(root.get().client()).contains(parent)
        ? causeOfLeader(quarter(left) - left)
        : Cause.OLDER_SPLIT_JOB;
  }

  private Cause lacksSpace(JobSpec job, boolean isList, long bytes, long lacking) {
    margins.merge(
        job.client(),
        new Margin(bytes, job.id()),
        BinaryOperator.maxBy(Comparator.comparingLong(Margin::bytes)));
    if (!leads(job, isList)) {
      return Cause.OLDER_SPLIT_JOB;
    }
    Cause cause = causeOfLeader(lacking);
    causes.put(job.id(), cause);
    return cause;
  }

  private Cause causeOfLeader(long lacking) {
    return lacking > 0 && lacking <= quota().reclaimer().expiringBytes()
        ? Cause.RETAINED_RESULTS
        : Cause.DISK_FULL;
  }

  private boolean leads(JobSpec job, boolean isList) {
    return snapshot().leadersOf(job.client()).contains(isList ? job.id() : job.parent());
  }

  @Override
  public Optional<Wait> waitOf(JobSpec job) {
    if (isOfTree(job) && isShort(job.client(), SingletonSupplier.of(quota()::spaceLeft))) {
      Leaders leaders = snapshot().leadersOf(job.client());
      if (!leaders.contains(job.id()) && !leaders.allowsStart(job.parent(), job.type().name())) {
        JobId older =
            rootOf(requireNonNullElse(job.parent(), job.id()))
                .filter(root -> !leaders.contains(root.id()))
                .map(root -> leaders.byGroup.get(new Group(null, root.type())))
                .orElse(null);
        return Optional.of(new Wait(Cause.OLDER_SPLIT_JOB, older));
      }
    }
    return Optional.ofNullable(causes.get(job.id())).map(cause -> new Wait(cause, null));
  }

  private Optional<Row> rootOf(JobId job) {
    return query(sql.get("root_of").with("job", job)).stream().findFirst();
  }

  private List<Row> query(Sql query) {
    return files.query(query, Row::of);
  }

  // Starts

  /** Returns a lazily evaluated snapshot for one pass over the lanes. */
  Snapshot snapshot() {
    return new Snapshot();
  }

  /** A snapshot of the remaining space and the leaders. Not thread-safe. */
  final class Snapshot {
    private final Supplier<Long> left = SingletonSupplier.of(quota()::spaceLeft);
    private final Map<String, Leaders> leaders = new HashMap<>();
    private final Supplier<Map<String, List<Row>>> claimed =
        SingletonSupplier.of(
            () ->
                query(sql.get("claimed_jobs")).stream()
                    .filter(it -> splittingTypes.contains(it.type()))
                    .collect(Collectors.groupingBy(Row::client)));

    private Leaders leadersOf(String client) {
      return leaders.computeIfAbsent(
          client, _ -> new Leaders(client, claimed.get().getOrDefault(client, List.of())));
    }

    /**
     * Chooses the jobs of a lane that may start. A chosen job that splits counts as a leader for
     * the rest of this pass, so call this for the oldest lane first.
     *
     * @param sample any job of the lane
     * @return empty if all jobs of the lane may start
     */
    Optional<List<JobId>> choose(long lane, JobSpec sample) {
      if (!isShort(sample.client(), left)) {
        return Optional.empty();
      }
      Leaders own = leadersOf(sample.client());
      if (own.byGroup.isEmpty() && !splittingTypes.contains(sample.type().name())) {
        return Optional.empty();
      }
      List<Row> next = query(sql.get("next_in_lane").with("lane", lane).with("limit", WINDOW));
      List<JobId> chosen = new ArrayList<>();
      // Include the leaders' children explicitly, because they may be queued far behind other
      // trees' jobs.
      for (Row job : Stream.concat(own.children.get().stream(), next.stream()).toList()) {
        if (job.lane() == lane
            && job.waitsFor() == Reason.WORKER
            && own.allowsStart(job.parent(), job.type())) {
          chosen.add(job.id());
          if (splittingTypes.contains(job.type())) {
            own.add(new Group(job.parent(), job.type()), job.id());
          }
        }
      }
      return Optional.of(chosen);
    }
  }

  /** One client's leaders. Each is the oldest job of its group that is running or has children. */
  private final class Leaders {
    private final Map<Group, JobId> byGroup = new HashMap<>();
    private final Set<JobId> ids = new HashSet<>();

    /** The first unfinished children of each leader. */
    private final Supplier<List<Row>> children = SingletonSupplier.of(this::readChildren);

    /**
     * @param running the client's claimed jobs of types that split
     */
    Leaders(String client, List<Row> running) {
      addBelow(null, client, running);
    }

    private void addBelow(@Nullable JobId parent, String client, List<Row> running) {
      Sql oldest =
          parent == null
              ? sql.get("oldest_root")
              : sql.get("oldest_subtree").with("parent", parent);
      Map<String, JobId> byType = new TreeMap<>();
      for (String after = ""; byType.size() < MAX_LEADERS; ) {
        List<Row> next = query(oldest.with("client", client).with("after", after));
        if (next.isEmpty()) {
          break;
        }
        Row first = next.getFirst();
        after = first.type();
        byType.put(after, first.id());
        if (!first.isBatch()) {
          splittingTypes.add(after); // The job may have split before this peer started.
        }
      }
      running.stream()
          .filter(it -> Objects.equals(it.parent(), parent))
          .forEach(it -> byType.merge(it.type(), it.id(), Comparables::min));
      byType.forEach(
          (type, id) -> {
            if (ids.size() < MAX_LEADERS) {
              add(new Group(parent, type), id);
              addBelow(id, client, running);
            }
          });
    }

    private List<Row> readChildren() {
      return ids.stream()
          .map(id -> sql.get("next_children").with("parent", id).with("limit", WINDOW))
          .flatMap(next -> query(next).stream())
          .toList();
    }

    void add(Group group, JobId leader) {
      byGroup.put(group, leader);
      ids.add(leader);
    }

    boolean contains(@Nullable JobId job) {
      return ids.contains(job);
    }

    boolean allowsStart(@Nullable JobId parent, String type) {
      return (parent == null || contains(parent))
          && !(splittingTypes.contains(type) && byGroup.containsKey(new Group(parent, type)));
    }
  }
}
