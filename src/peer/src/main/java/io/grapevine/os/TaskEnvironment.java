package io.grapevine.os;

import java.util.regex.Pattern;

/** Prepares the environment variables of the child processes that run jobs. */
public final class TaskEnvironment {
  /**
   * Matches the environment variables that can carry the peer's Spring settings. {@code
   * GRAPEVINE_URL} and {@code GRAPEVINE_KEY} are excluded, because a task needs them to submit
   * jobs.
   */
  private static final Pattern OF_PEER =
      Pattern.compile(
          "(?i)(?!GRAPEVINE_(URL|KEY)$)(GRAPEVINE|SPRING)[_.].*|(JDK_|_)?JAVA_(TOOL_)?OPTIONS");

  private TaskEnvironment() {}

  /**
   * Removes the environment variables that configure the peer, which may contain its invitation and
   * keys.
   */
  public static ProcessBuilder withoutSettings(ProcessBuilder process) {
    process.environment().keySet().removeIf(OF_PEER.asMatchPredicate());
    return process;
  }
}
