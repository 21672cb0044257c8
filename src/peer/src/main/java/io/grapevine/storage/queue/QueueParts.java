package io.grapevine.storage.queue;

/** The long-lived parts of the queue, which {@code SqlBackend} creates. */
public record QueueParts(
    Lease lease,
    SqlQueues queues,
    SqlTreeOrder order,
    Claims claims,
    QueueWatch watch,
    JobSignals signals) {}
