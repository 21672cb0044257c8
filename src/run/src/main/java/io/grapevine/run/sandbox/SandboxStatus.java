package io.grapevine.run.sandbox;

import org.jspecify.annotations.Nullable;

/**
 * How commands outside of containers run on this machine, or would run if it were lent.
 *
 * @param level null if they cannot run
 * @param summary one line for the owner: what the level means, or why there is none
 * @param advice how to get a better level, with the command; null if there is nothing to do
 */
public record SandboxStatus(
    @Nullable SandboxLevel level, String summary, @Nullable String advice) {}
