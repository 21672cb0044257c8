package io.grapevine.coordination.store;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Port: the files in the store. Knowing a digest gives nothing, so each question names a job or a
 * client. The methods wait for the store, unless they say otherwise. Safe for use by many threads.
 */
public interface JobFiles {
  /** A file that a job still has. */
  Optional<Content> ofJob(JobId job, Digest digest);

  /** Those of at most a thousand blobs that a job still has. */
  Set<Digest> keptBy(JobId job, List<Digest> digests);

  /**
   * The bucket takes no files.
   *
   * @param detail a message for an operator, with the bucket's URL and what to check
   * @param isReadable whether its files can still be read, as when it is only full
   * @param mayBeOver whether calls are tried again, because a probe has passed
   */
  record Outage(String detail, boolean isReadable, boolean mayBeOver) {}

  /** Whether the files are in a bucket. Never waits. */
  default boolean areInBucket() {
    return false;
  }

  /** Empty unless the store has a bucket that fails. Never waits. */
  Optional<Outage> outage();

  /** Whether a stored blob is known to be missing or damaged. In an outage, none is. */
  boolean isLost(Digest digest, long size);

  /** Whether retention has taken any of these blobs from a job. */
  default boolean isAnyGone(JobId job, Stream<Blob> blobs) {
    return blobs
        .map(Blob::digest)
        .gather(Gatherers.windowFixed(1_000))
        .anyMatch(some -> !keptBy(job, some).containsAll(some));
  }

  /** Whether retention has taken any part of a job's payload or result. */
  default boolean isAnyGone(JobId job, Content content) {
    // A list that is gone cannot be read.
    return content.hasBlobs()
        && (isAnyGone(job, content.largeParts()) || isAnyGone(job, content.blobs()));
  }

  /** A blob that a client has uploaded, or that one of its jobs has. */
  Optional<Blob> ofClient(String client, Digest digest);

  /** Keeps a blob for an hour, or until a job of its client has it. */
  void upload(String client, Blob blob);

  /** The bytes of those blobs that a client does not have in the store yet. */
  long newBytes(String client, Stream<Blob> blobs);

  /**
   * The bytes of a client's files that retention may not delete, as of some seconds ago. Never
   * waits.
   */
  long neededBytes(String client);

  /** The same for all clients. */
  long neededBytes();

  /** The bytes on this peer's disk that would give way to new jobs. Never waits. */
  long disposableBytes();

  /** Adds to a client's needed bytes until they are counted again. Never waits. */
  void charge(String client, long bytes);
}
