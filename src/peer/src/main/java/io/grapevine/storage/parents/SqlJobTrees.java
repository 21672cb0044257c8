package io.grapevine.storage.parents;

import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.WaitReason;
import io.grapevine.job.data.Blob;
import io.grapevine.network.wire.WorkMessage.Part;
import io.grapevine.storage.rows.JobDeletions;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;

/**
 * Reads and deletes child jobs. The statements are in {@code trees.sql}. Safe for use by many
 * threads.
 */
public final class SqlJobTrees implements JobTrees {
  /** Maximum number of children, with their results, that one query returns. */
  public static final int PAGE = 250;

  private static final int FILES_NAMED = 5;

  private static final Failure GONE =
      Failure.permanent(FailureCode.INTERNAL, "The child was deleted, or is damaged.");

  private final Database database;
  private final JobTables tables;
  private final Statements sql;

  public SqlJobTrees(Database database, JobTables tables) {
    this.database = database;
    this.tables = tables;
    this.sql = database.statements(SqlJobTrees.class, "trees.sql");
  }

  public Sql sql(String name) {
    return sql.get(name);
  }

  /** See {@link Database#scan}. */
  public <T> List<T> scan(Sql query, RowMapper<T> mapper) {
    return StoreFailures.read(() -> database.scan(query, mapper));
  }

  @Override
  public Counts counts(JobId parent) {
    RowMapper<Counts> mapper =
        (row, _) -> ParentState.of(row.getString("state")).counts(row.getInt("running"));
    return database.first(sql("count_children").with("job", parent), mapper).orElse(Counts.NONE);
  }

  @Override
  public Optional<Part> partOf(JobSpec child) {
    RowMapper<Part> mapper = (row, _) -> new Part(row.getInt("place"), fileNames(row));
    return database.first(sql("part_of").with("job", child.id()), mapper);
  }

  @Override
  public List<String> payloadFilesOf(JobId job) {
    return database
        .list(sql("payload_with_files").with("job", job), (row, _) -> fileNames(row))
        .stream()
        .flatMap(List::stream)
        .toList();
  }

  private static List<String> fileNames(ResultSet row) throws SQLException {
    FileList files =
        row.getBytes("payload") == null
            ? FileList.EMPTY
            : ContentColumns.read(row, "payload", Blob.Source.NONE).files();
    // A large file list is stored outside the row, and may have been deleted.
    return files.text().bytes().isLarge()
        ? List.of()
        : files.stream().limit(FILES_NAMED).map(FileEntry::name).toList();
  }

  @Override
  public List<Ended> endedAfter(JobId parent, int sequence) {
    List<Ended> page =
        database.list(
            sql("ended_by_sequence")
                .with("parent", parent)
                .with("after", sequence)
                .with("up_to", sequence + PAGE),
            this::ended);
    List<JobId> failed = page.stream().filter(it -> it.failure() != null).map(Ended::job).toList();
    Map<JobId, Failure> failures = new HashMap<>();
    for (List<JobId> ids : StoreFailures.read(() -> tables.pagesOf(failed))) {
      StoreFailures.read(() -> tables.findAll(ids))
          .forEach((id, job) -> failures.put(id, failureOf(job)));
    }
    return page.stream()
        .map(
            it ->
                it.failure() == null
                    ? it
                    : new Ended(
                        it.job(),
                        it.place(),
                        it.sequence(),
                        failures.getOrDefault(it.job(), GONE),
                        it.result()))
        .toList();
  }

  static Failure failureOf(@Nullable Job child) {
    return Optional.ofNullable(child).map(Job::outcome).map(Outcome::failure).orElse(GONE);
  }

  /**
   * Returns the finished children among the {@link #PAGE} positions after the given one, without
   * failure details.
   */
  List<Ended> inOrder(JobId parent, int place) {
    return database.list(
        sql("ended_by_place")
            .with("parent", parent)
            .with("after", place)
            .with("up_to", place + PAGE),
        this::ended);
  }

  private Ended ended(ResultSet row, int number) throws SQLException {
    JobId job = Columns.job(row, "job");
    Content small =
        row.getBytes("result") == null
            ? null
            : ContentColumns.read(row, "result", database.blobs());
    return new Ended(
        job,
        row.getInt("place"),
        row.getInt("ended"),
        row.getBoolean("succeeded") ? null : GONE,
        () -> small == null ? resultOf(job) : small);
  }

  /** Returns a result that is expected to exist. A missing result is reported as damaged. */
  Content resultOf(JobId job) {
    return StoreFailures.read(() -> tables.result(job))
        .orElseGet(() -> ContentColumns.damaged("result"));
  }

  @Override
  public int sequenceOf(JobId parent, int place) {
    return database
        .first(
            sql("sequence_of").with("parent", parent).with("place", place),
            (row, _) -> row.getInt("ended"))
        .orElse(0);
  }

  @Override
  public Optional<JobId> firstUnfinished(JobId parent) {
    return database.first(sql("first_unfinished").with("parent", parent), JobTables::id);
  }

  @Override
  public Optional<WaitReason.Cause> obstacle(JobId parent) {
    return database.first(
        sql("obstacle_of").with("job", parent),
        (row, _) -> WaitReason.Cause.valueOf(row.getString("obstacle")));
  }

  /**
   * Deletes and returns one batch of a deleted parent's children. The parent's {@code fan_outs} row
   * is deleted once no children remain.
   */
  List<JobId> deleteChildren(WriteBatch batch, JobId parent, Instant now) throws SQLException {
    var next =
        batch.query(
            sql("next_to_delete").with("parent", parent).with("limit", PAGE),
            (row, _) -> Map.entry(Columns.job(row, "job"), row.getBoolean("is_own")));
    List<JobId> own =
        new ArrayList<>(next.stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList());
    own.removeAll(tables.lockedElsewhere(batch, own));
    List<JobId> deleted = new JobDeletions(tables).delete(batch, own);
    List<JobId> unlinked = new ArrayList<>(deleted);
    next.stream().filter(it -> !it.getValue()).forEach(it -> unlinked.add(it.getKey()));
    batch.execute(
        sql("delete_children").with("parent", parent).with("jobs", unlinked).with("limit", PAGE));
    if (next.isEmpty()) {
      batch.execute(sql("delete_fan_out").with("job", parent));
    }
    // If no child could be deleted because all are locked or have waiting successors, wait a second
    // to avoid a busy loop.
    Instant again = now.plusSeconds(unlinked.isEmpty() && !next.isEmpty() ? 1 : 0);
    batch.execute(tables.sql("wake_parents").with("wake_at", again).with("jobs", List.of(parent)));
    return deleted;
  }
}
