package io.grapevine.coordination.store;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Provides access to the files in the store. Knowing a digest does not grant access, so lookups are
 * scoped to a job or a client. Methods block on the store unless noted otherwise. Thread-safe.
 */
public interface JobFiles {
  /** Returns one of a job's files, or empty if the job does not reference it or it was deleted. */
  Optional<Content> ofJob(JobId job, Digest digest);

  /** Returns the subset of the given digests (at most 1,000) that are still stored for the job. */
  Set<Digest> keptBy(JobId job, List<Digest> digests);

  /**
   * An outage in which the storage bucket does not accept files.
   *
   * @param detail a message for an operator, with the bucket's URL and what to check
   * @param isReadable whether existing files can still be read, for example if the bucket is merely
   *     full
   * @param mayBeOver whether a probe has succeeded, so that requests are being attempted again
   */
  record Outage(String detail, boolean isReadable, boolean mayBeOver) {}

  /** Whether the files are stored in a bucket. Never blocks. */
  default boolean areInBucket() {
    return false;
  }

  /** Returns the current bucket outage, or empty if there is none. Never blocks. */
  Optional<Outage> outage();

  /** Whether a stored blob is known to be missing or corrupt. Always false during an outage. */
  boolean isLost(Digest digest, long size);

  /** Whether retention has deleted any of the given blobs of a job. */
  default boolean isAnyGone(JobId job, Stream<Blob> blobs) {
    return blobs
        .map(Blob::digest)
        .gather(Gatherers.windowFixed(1_000))
        .anyMatch(some -> !keptBy(job, some).containsAll(some));
  }

  /** Whether retention has deleted any part of a job's payload or result. */
  default boolean isAnyGone(JobId job, Content content) {
    // Check the large parts first: they include the file list, which cannot be read if it was
    // deleted.
    return content.hasBlobs()
        && (isAnyGone(job, content.largeParts()) || isAnyGone(job, content.blobs()));
  }

  /**
   * Records that a client has read these files of a job to their end. If they are in the result of
   * one of its own jobs, they lose their protection. Does not block. If the write fails, the files
   * merely stay protected.
   */
  CompletableFuture<Void> recordDownload(JobId job, String client, List<Digest> digests);

  /** Finds a blob that the client has uploaded or that one of its jobs references. */
  Optional<Blob> ofClient(String client, Digest digest);

  /** Stores a blob and retains it for an hour, or until one of the client's jobs references it. */
  void upload(String client, Blob blob);

  /** The total size of the given blobs that are not yet stored for this client. */
  long newBytes(String client, Stream<Blob> blobs);

  /**
   * The total size of a client's uploads, and of the files that its unfinished jobs and pending
   * callbacks need. May be a few seconds stale. Never blocks.
   */
  long neededBytes(String client);

  /** Like {@link #neededBytes(String)}, but for all clients together. */
  long neededBytes();

  /** The number of bytes on this peer's disk that can be evicted for new jobs. Never blocks. */
  long disposableBytes();

  /** Adds to a client's {@link #neededBytes(String)} until the next recount. Never blocks. */
  void charge(String client, long bytes);
}
