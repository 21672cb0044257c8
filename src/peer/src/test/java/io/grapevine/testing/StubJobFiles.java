package io.grapevine.testing;

import io.grapevine.coordination.store.JobFiles;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A base for doubles of {@link JobFiles}, with the answers of a store that never deletes a file.
 */
public interface StubJobFiles extends JobFiles {
  @Override
  default Optional<Outage> outage() {
    return Optional.empty();
  }

  @Override
  default boolean isLost(Digest digest, long size) {
    return false;
  }

  @Override
  default Optional<Content> ofJob(JobId job, Digest digest) {
    return Optional.empty();
  }

  @Override
  default Set<Digest> keptBy(JobId job, List<Digest> digests) {
    return Set.copyOf(digests);
  }

  @Override
  default Optional<Blob> ofClient(String client, Digest digest) {
    return Optional.empty();
  }

  @Override
  default void upload(String client, Blob blob) {}

  @Override
  default long newBytes(String client, Stream<Blob> blobs) {
    return blobs.mapToLong(Blob::size).sum();
  }

  @Override
  default long neededBytes(String client) {
    return 0;
  }

  @Override
  default long neededBytes() {
    return 0;
  }

  @Override
  default void charge(String client, long bytes) {}

  @Override
  default CompletableFuture<Void> recordDownload(JobId job, String client, List<Digest> digests) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  default long disposableBytes() {
    return 0;
  }
}
