package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * Describes a quarantined worker: it keeps failing a work type that other workers run successfully,
 * so it receives only occasional trial jobs of that type.
 *
 * @param lastJob the latest job that failed on the worker
 * @param lastError the error of that attempt, which may quote the job's payload
 */
public record Quarantine(PeerId worker, WorkType type, JobId lastJob, String lastError) {}
