package io.grapevine.coordination.directory;

import io.grapevine.job.message.Announcement;
import java.time.Instant;

/**
 * A peer in the directory.
 *
 * @param lastSeen when its latest announcement was received
 * @param self whether it is this peer
 */
public record KnownPeer(Announcement announcement, Instant lastSeen, boolean self) {}
