package io.grapevine.worker;

import io.grapevine.job.Declaration;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Settings of a worker.
 *
 * @param processors the number of CPU-bound jobs that can run concurrently
 * @param sharedSlots the number of slots shared by all types without a fixed concurrency limit; 0
 *     for adaptive limits
 * @param concurrency the concurrency limit of each supported work type, or 0 if the type has no
 *     fixed limit
 * @param reservation how long a slot is reserved for a requester that does not use it
 * @param maxPayloadSize the largest payload, in bytes
 * @param resultRetention how long an unacknowledged result is retained
 * @param maxResults the maximum number of unacknowledged results; the oldest is removed first
 * @param attributes the attributes that clients can require
 * @param maxResultsDisk the maximum total size in bytes of unacknowledged results on disk,
 *     excluding their files; the oldest are removed first
 * @param declarations the declared options of those work types that have any
 */
public record WorkerConfig(
    int processors,
    int sharedSlots,
    SortedMap<WorkType, Integer> concurrency,
    Duration reservation,
    long maxPayloadSize,
    Duration resultRetention,
    int maxResults,
    Attributes attributes,
    long maxResultsDisk,
    Map<WorkType, Declaration> declarations) {

  public WorkerConfig {
    concurrency = new TreeMap<>(concurrency);
    declarations = Map.copyOf(declarations);
  }
}
