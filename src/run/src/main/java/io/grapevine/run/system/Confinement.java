package io.grapevine.run.system;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The restrictions that a thread takes on for good before it starts a command. Each process that
 * descends from the thread inherits them. This needs no privilege and no helper program.
 */
public record Confinement(@Nullable SeccompFilter filter, @Nullable Landlock rules)
    implements AutoCloseable {
  public static final Confinement NONE = new Confinement(null, null);

  private static final int PR_SET_NO_NEW_PRIVS = 38;

  /** Restricts the calling thread until it ends. It must start no other thread. */
  public void enter() throws IOException {
    if (filter != null || rules != null) {
      Linux.require("prctl", PR_SET_NO_NEW_PRIVS, 1);
    }
    if (filter != null) {
      filter.install();
    }
    if (rules != null) {
      rules.enforce();
    }
  }

  @Override
  public void close() {
    if (rules != null) {
      rules.close();
    }
  }
}
