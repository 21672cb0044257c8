package io.grapevine.rest.model;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** A peer that belongs to the network. */
public record MemberView(
    String peerId,
    @Nullable String name,
    boolean self,
    boolean connected,
    @Nullable Instant lastSeen) {}
