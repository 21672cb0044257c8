package io.grapevine.storage.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.FileChangedException;
import io.grapevine.files.FileFolder;
import io.grapevine.files.Reclaimer;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.sql.BlobStore;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;

/**
 * Stores job blobs, and the rows of {@code file_uses} that record which job references which blob.
 * The statements are in {@code files.sql}. {@code FileRetention} deletes blobs that are no longer
 * needed.
 */
public final class SqlJobFiles implements JobFiles {
  private static final int DIGESTS_PER_QUERY = 1_000;

  private final Database database;
  private final BlobStore blobs;
  private final Statements sql;
  private final InstantSource clock;

  // Per client: the bytes that count against its quota, and the bytes charged since the latest
  // recount started. Guarded by this.
  private Map<String, Long> needed = new HashMap<>();
  private final Map<String, Long> charged = new HashMap<>();

  /** The role in which a blob is referenced. A parent's list of children counts as its result. */
  public enum Role {
    PAYLOAD,
    RESULT,
    UPLOAD
  }

  public SqlJobFiles(Database database, InstantSource clock) {
    this.database = database;
    this.blobs = database.blobs();
    this.sql = database.statements(SqlJobFiles.class, "files.sql");
    this.clock = clock;
  }

  public Sql sql(String name) {
    return sql.get(name);
  }

  public <T> List<T> query(Sql query, RowMapper<T> mapper) {
    return database.list(query, mapper);
  }

  // Writing

  /** See {@link JobStore#keep}. */
  public Content keep(JobId job, Content content) {
    if (!content.hasBlobs()) {
      return content;
    }
    put(job, content.files(), content.blobs());
    return content.withBlobsIn(blobs);
  }

  /** Stores the given blobs, which may include the blob of the file list itself. */
  public void put(JobId job, FileList list, Stream<Blob> all) {
    try {
      if (list.text().bytes().isLarge()) {
        blobs.putList(job, list.text());
      }
      blobs.put(job, all);
    } catch (IOException | UncheckedIOException failed) {
      throw unstorable(failed);
    } catch (CompletionException failed) {
      throw StoreFailures.accessException(failed);
    }
  }

  private RuntimeException unstorable(Exception cause) {
    if (cause instanceof FileChangedException) {
      return new IllegalArgumentException(cause.getMessage(), cause);
    }
    StoreFault fault =
        switch (blobs.place()) {
          case FOLDER -> StoreFault.FAILING;
          case DATABASE, BUCKET ->
              outage().isPresent() ? StoreFault.BUCKET : StoreFault.UNAVAILABLE;
        };
    return new StoreAccessException(
        cause instanceof DiskFullException ? StoreFault.FULL : fault,
        "a file cannot be stored: " + cause.getMessage(),
        cause);
  }

  /**
   * Adds references from a job to the content's blobs. The write fails if any of them is missing.
   */
  public void use(WriteBatch batch, JobSpec job, Role role, @Nullable Content content)
      throws SQLException {
    if (content != null && content.hasBlobs()) {
      use(batch, job, role, content.largeParts().toList(), content.files());
    }
  }

  public void use(WriteBatch batch, JobSpec job, Role role, List<Blob> parts, FileList files)
      throws SQLException {
    insertUses(batch, job, role, parts, files, blob -> blobs.require(batch, blob));
  }

  /** Like {@link #keep} and {@link #use} for a payload, in a transaction that only inserts rows. */
  public void insert(WriteBatch batch, JobSpec job) throws SQLException {
    Content payload = job.payload();
    if (payload.hasBlobs()) {
      insertUses(
          batch,
          job,
          Role.PAYLOAD,
          payload.largeParts().toList(),
          payload.files(),
          blob -> blobs.insert(batch, job.id(), blob));
    }
  }

  /** Makes sure that a blob is in the store when the transaction commits. */
  @FunctionalInterface
  private interface Guarantee {
    void give(Blob blob) throws SQLException, IOException;
  }

  private void insertUses(
      WriteBatch batch,
      JobSpec job,
      Role role,
      List<Blob> parts,
      FileList files,
      Guarantee guarantee)
      throws SQLException {
    Set<Digest> seen = new HashSet<>();
    try {
      for (FileEntry file : files) {
        if (seen.add(file.blob().digest())) {
          guarantee.give(file.blob());
          insertUse(batch, job.id(), job.client(), role, file.blob(), file.mediaType());
        }
      }
      for (Blob part : parts) {
        guarantee.give(part);
        insertUse(batch, job.id(), job.client(), role, part, null);
      }
    } catch (IOException failed) {
      throw unstorable(failed);
    }
  }

  private void insertUse(
      WriteBatch batch, JobId job, String client, Role role, Blob blob, @Nullable String mediaType)
      throws SQLException {
    batch.add(
        sql("insert_use")
            .with("job", job)
            .with("digest", blob.digest())
            .with("role", role)
            .with("client", client)
            .with("size", blob.size())
            .with("media_type", mediaType)
            .with("since", clock.instant()));
  }

  /**
   * Adds references from job {@code to} to all blobs that the result of job {@code from} still
   * references.
   */
  public void shareResult(WriteBatch batch, JobId from, JobId to, Role role) throws SQLException {
    batch.execute(sql("share_result").with("to_job", to).with("role", role).with("from_job", from));
  }

  public void dropResult(WriteBatch batch, JobId job) throws SQLException {
    markFilesChanged(batch, List.of(job));
    batch.execute(sql("delete_result_uses").with("job", job));
  }

  /**
   * Flags the given jobs' files for the next {@code FileReview}, because their references are about
   * to be removed.
   */
  public void markFilesChanged(WriteBatch batch, List<JobId> jobs) throws SQLException {
    batch.execute(
        sql("note_files_of_jobs")
            .with("nonce", ThreadLocalRandom.current().nextLong())
            .with("jobs", jobs));
  }

  /**
   * Flags a job as changed, so that the next {@code FileReview} re-evaluates the file references
   * that depend on it.
   */
  public void markChanged(WriteBatch batch, JobId job) throws SQLException {
    batch.add(
        sql("note_changed_job")
            .with("job", job)
            .with("nonce", ThreadLocalRandom.current().nextLong()));
  }

  /**
   * Like {@link #markChanged}, for a job that is finishing. Writes nothing for a plain job without
   * files.
   */
  public void markFinished(WriteBatch batch, Job job) throws SQLException {
    JobOptions options = job.spec().options();
    if (job.isParent()
        || job.spec().payload().hasBlobs()
        || options.retryOf() != null
        || options.payloadFrom() != null) {
      markChanged(batch, job.id());
    }
  }

  /** See {@link JobStore#release}. */
  public void release(WriteBatch batch, List<JobId> jobs) throws SQLException {
    batch.execute(sql("release_jobs").with("ids", jobs));
    for (JobId job : jobs) {
      markChanged(batch, job);
    }
  }

  @Override
  public CompletableFuture<Void> recordDownload(JobId job, String client, List<Digest> digests) {
    Sql insert = sql("insert_downloads").with("job", job).with("client", client);
    return CompletableFuture.allOf(
        digests.stream()
            .gather(Gatherers.windowFixed(DIGESTS_PER_QUERY))
            .map(
                some ->
                    database.writer().submit(batch -> batch.execute(insert.with("digests", some))))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Returns the synthetic job id that holds the references to a client's uploads. */
  public static JobId uploadsOf(String client) {
    return Columns.job(Digest.of(client.getBytes(UTF_8)).toBytes());
  }

  @Override
  public long disposableBytes() {
    return database.folder().quota().reclaimer().evictableBytes(Reclaimer.Purpose.UPLOAD);
  }

  @Override
  public boolean areInBucket() {
    return blobs.place() == BlobStore.Place.BUCKET;
  }

  @Override
  public Optional<Outage> outage() {
    return blobs.outage();
  }

  @Override
  public boolean isLost(Digest digest, long size) {
    try {
      return StoreFailures.read(() -> blobs.isLost(digest, size));
    } catch (StoreAccessException _) {
      return false;
    }
  }

  @Override
  public void upload(String client, Blob blob) {
    JobId holder = uploadsOf(client);
    // Pin the blob under a random job id. If all uploads shared one id, each upload would extend
    // the pins of all earlier uploads.
    put(new JobId(UUID.randomUUID()), FileList.EMPTY, Stream.of(blob));
    Write write =
        batch -> {
          batch.execute(
              sql("delete_use")
                  .with("job", holder)
                  .with("digest", blob.digest())
                  .with("role", Role.UPLOAD)
                  .with("since", Long.MAX_VALUE));
          blobs.require(batch, blob);
          insertUse(batch, holder, client, Role.UPLOAD, blob, null);
        };
    StoreFailures.join(database.writer().submit(write));
  }

  // Reading

  @Override
  public Optional<Content> ofJob(JobId job, Digest digest) {
    RowMapper<Content> mapper =
        (row, _) ->
            new Content(
                row.getString("media_type"), blobs.open(digest, row.getLong("size")), digest);
    return query(sql("file_of_job").with("job", job).with("digest", digest), mapper).stream()
        .findFirst();
  }

  @Override
  public Set<Digest> keptBy(JobId job, List<Digest> digests) {
    return Set.copyOf(
        query(
            sql("kept_by_job").with("job", job).with("digests", digests),
            (row, _) -> Columns.digest(row, "digest")));
  }

  @Override
  public Optional<Blob> ofClient(String client, Digest digest) {
    return Optional.ofNullable(sizes(client, List.of(digest)).get(digest))
        .filter(size -> StoreFailures.read(() -> blobs.contains(digest, size)))
        .map(size -> new Blob(blobs.open(digest, size), digest));
  }

  /** Returns the sizes of those given blobs that the client already references. */
  private Map<Digest, Long> sizes(String client, List<Digest> digests) {
    Map<Digest, Long> sizes = new HashMap<>();
    var _ =
        query(
            sql("sizes_for_client").with("client", client).with("digests", digests),
            (row, _) ->
                row.getObject("size") != null
                    && sizes.put(Columns.digest(row, "digest"), row.getLong("size")) == null);
    return sizes;
  }

  // The quota

  @Override
  public long newBytes(String client, Stream<Blob> all) {
    Set<Digest> seen = new HashSet<>();
    return all.filter(blob -> seen.add(blob.digest()))
        .gather(Gatherers.windowFixed(DIGESTS_PER_QUERY))
        .flatMap(
            some -> {
              Map<Digest, Long> known = sizes(client, some.stream().map(Blob::digest).toList());
              return some.stream().filter(blob -> !known.containsKey(blob.digest()));
            })
        .mapToLong(blob -> Math.max(FileFolder.MIN_FILE_BYTES, blob.size()))
        .sum();
  }

  @Override
  public synchronized long neededBytes(String client) {
    return needed.getOrDefault(client, 0L);
  }

  @Override
  public synchronized long neededBytes() {
    return needed.values().stream().mapToLong(Long::longValue).sum();
  }

  @Override
  public synchronized void charge(String client, long bytes) {
    needed.merge(client, bytes, Long::sum);
    charged.merge(client, bytes, Long::sum);
  }

  public synchronized void countBegins() {
    charged.clear();
  }

  /**
   * Replaces the quota usage with the result of a recount, plus the bytes charged since that
   * recount started.
   */
  public synchronized void counted(Map<String, Long> bytes) {
    needed = new HashMap<>(bytes);
    charged.forEach((client, more) -> needed.merge(client, more, Long::sum));
  }
}
