package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * A worker that keeps failing a type which others do well, and so gets only a rare trial job of it.
 *
 * @param lastJob the latest job that it has failed
 * @param lastError the error of that attempt, which may quote the job's payload
 */
public record Quarantine(PeerId worker, WorkType type, JobId lastJob, String lastError) {}
