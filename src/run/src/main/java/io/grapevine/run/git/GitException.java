package io.grapevine.run.git;

import java.io.IOException;

/** Git is missing or cannot read a repository. The message is a clause that says why. */
public final class GitException extends IOException {
  private static final long serialVersionUID = 1;

  GitException(String reason) {
    super(reason);
  }
}
