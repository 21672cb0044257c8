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
 * @param url where jobs are stored: jdbc:sqlite: and a file for this peer only,
 *     jdbc:postgresql://host/name for a database that several requesters can share, or memory to
 *     keep at most 100 000 waiting jobs and 10 000 finished ones in a temporary file until the peer
 *     stops
 * @param user user of the PostgreSQL database
 * @param password password of the PostgreSQL database
 * @param schema schema of the PostgreSQL database that has the tables; grapevine by default
 * @param bucket where new files are kept instead of in the store: s3://BUCKET/PREFIX at Amazon, or
 *     https://HOST/BUCKET/PREFIX at any S3-compatible server; credentials come from the usual
 *     places of the AWS SDK
 * @param lease silence of a requester after which others on the same database resume its jobs
 * @param keptFor how long jobs that have succeeded are kept
 * @param deadKeptFor how long jobs that have ended without success are kept
 * @param maxKept jobs that are kept after a success, and as many again without one; the oldest are
 *     removed first
 * @param maxKeptSize total size of each of these two groups, and as much again for the files in the
 *     payloads of successes and of released jobs
 * @param maxResultsSize total size of the files of results and of dead jobs; by default half of the
 *     disk space that would be free without them, 20GB in PostgreSQL, and 1TB in a bucket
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
    @Bounds(min = 1) @DefaultValue("100000") long maxKept,
    @Bounds(min = 1) @DefaultValue("2GB") DataSize maxKeptSize,
    @Bounds(min = 1) @Nullable DataSize maxResultsSize) {

  public static final String DEFAULT_FILE = "data/grapevine.db";

  public DatabaseConfig toDatabase() {
    return DatabaseConfig.of(url, user, password).inSchema(schema);
  }

  public JobStoreConfig toJobStore() {
    return new JobStoreConfig(
        keptFor,
        deadKeptFor,
        maxKept,
        maxKeptSize.toBytes(),
        maxResultsSize == null ? null : maxResultsSize.toBytes(),
        lease,
        true);
  }

  /** Without the password. */
  @Override
  public String toString() {
    return "grapevine.storage with user " + user;
  }
}
