package io.grapevine.starter.settings;

import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.sql.DatabaseConfig;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Where jobs are stored, and for how long.
 *
 * @param url where jobs are stored: jdbc:sqlite: followed by a file that only this peer uses,
 *     jdbc:postgresql://host/name or postgres://user:password@host/name for a database that several
 *     requesters can share, or memory to keep at most 100 000 waiting and 10 000 finished jobs in a
 *     temporary file until the peer stops
 * @param user user name for the PostgreSQL database
 * @param password password for the PostgreSQL database
 * @param schema PostgreSQL schema that contains the tables; defaults to grapevine
 * @param bucket bucket in which new files are kept instead of the store: s3://BUCKET/PREFIX for
 *     Amazon S3, or https://HOST/BUCKET/PREFIX for any S3-compatible server; credentials come from
 *     the AWS SDK's standard locations
 * @param lease how long a requester may be silent before other requesters on the same database take
 *     over its jobs
 * @param keptFor how long successful jobs are retained
 * @param deadKeptFor how long unsuccessful jobs are retained
 * @param keptAtLeast how long a finished job and its files are protected from the limits below,
 *     unless the job is released or has no result; a shorter kept-for or dead-kept-for takes
 *     precedence
 * @param maxKept maximum number of retained jobs that are not protected, applied separately to
 *     successful and unsuccessful jobs; the oldest of the client that has the most are removed
 *     first
 * @param maxKeptSize maximum total size of retained jobs that are not protected, applied separately
 *     to successful jobs, to unsuccessful jobs, and to the files of successful jobs' payloads and
 *     of released jobs
 * @param maxResultsSize maximum total size of protected jobs and of the files of results and dead
 *     jobs; if protected jobs fill it, the client that stores most cannot submit; defaults to half
 *     the disk space that would be free without them, or 20GB in PostgreSQL, or 1TB in a bucket
 */
@ConfigurationProperties("grapevine.storage")
public record StorageProperties(
    @DefaultValue("jdbc:sqlite:" + StorageProperties.DEFAULT_FILE) String url,
    @Nullable String user,
    @Nullable String password,
    @Nullable String schema,
    @Nullable String bucket,
    @Bounds(min = 1000) @DefaultValue("15s") Duration lease,
    @Bounds(min = 1) @DefaultValue("30d") Duration keptFor,
    @Bounds(min = 1) @DefaultValue("30d") Duration deadKeptFor,
    @Bounds(min = 0) @DefaultValue("24h") Duration keptAtLeast,
    @Bounds(min = 1) @DefaultValue("100000") long maxKept,
    @Bounds(min = 1) @DefaultValue("2GB") DataSize maxKeptSize,
    @Bounds(min = 1) @Nullable DataSize maxResultsSize) {

  public static final String DEFAULT_FILE = "data/grapevine.db";

  public DatabaseConfig toDatabase() {
    return DatabaseConfig.of(url.strip(), user, password).inSchema(schema);
  }

  public JobStoreConfig toJobStore() {
    return new JobStoreConfig(
        keptFor,
        deadKeptFor,
        keptAtLeast,
        maxKept,
        maxKeptSize.toBytes(),
        maxResultsSize == null ? null : maxResultsSize.toBytes(),
        lease,
        true);
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "grapevine.storage with user " + user;
  }
}
