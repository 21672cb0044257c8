package io.grapevine.worker;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a worker.
 *
 * @param processors how many jobs that compute can run at once
 * @param sharedSlots the number of slots shared by all types without a concurrency; 0 gives them
 *     adaptive limits
 * @param concurrency the number of attempts at once for each work type, or 0; the worker does no
 *     other types
 * @param reservation how long a slot is reserved for a requester that does not use it
 * @param maxPayloadSize the largest payload, in bytes
 * @param resultRetention how long a result is kept that is not acknowledged
 * @param maxResults the maximum number of unacknowledged results; the oldest is removed first
 * @param allowedRequesters the only peers and clients that may send work; empty for all
 * @param attributes the attributes that clients can require
 * @param maxResultsDisk the maximum number of bytes of such results on disk, without their files;
 *     the oldest are removed first
 */
public record WorkerConfig(
    int processors,
    int sharedSlots,
    SortedMap<WorkType, Integer> concurrency,
    Duration reservation,
    long maxPayloadSize,
    Duration resultRetention,
    int maxResults,
    Set<AllowedRequester> allowedRequesters,
    Attributes attributes,
    long maxResultsDisk) {

  public WorkerConfig {
    concurrency = new TreeMap<>(concurrency);
    allowedRequesters = Set.copyOf(allowedRequesters);
  }

  /** Whether any client of this peer may send work. Offers name no client. */
  boolean allowsRequester(PeerId requester) {
    return allowedRequesters.isEmpty()
        || allowedRequesters.stream().anyMatch(allowed -> allowed.peer().equals(requester));
  }

  /** Whether this client may send work; the submitter is absent if the award names none. */
  public boolean allows(PeerId requester, @Nullable String submitter) {
    return allowedRequesters.isEmpty()
        || allowedRequesters.contains(new AllowedRequester(requester, null))
        || allowedRequesters.contains(new AllowedRequester(requester, submitter));
  }
}
