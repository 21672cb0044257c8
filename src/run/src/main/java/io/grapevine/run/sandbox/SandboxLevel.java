package io.grapevine.run.sandbox;

import io.grapevine.run.system.Landlock;
import java.util.Locale;

/** How well a command is kept from the owner of the machine. The best level comes first. */
public enum SandboxLevel {
  /** Namespaces, made by bubblewrap. */
  ISOLATED,
  /** Landlock and seccomp, for machines on which user namespaces are closed. */
  RESTRICTED,
  /** No sandbox. The owner has to ask for it by name. */
  NONE;

  public Sandbox sandbox() {
    return switch (this) {
      case ISOLATED -> new IsolatedSandbox();
      case RESTRICTED -> new RestrictedSandbox();
      case NONE -> new NoSandbox();
    };
  }

  /** What this level means on this machine, as one line for its owner. */
  String meaning() {
    return switch (this) {
      case ISOLATED ->
          "Commands see your programs, but not your files, processes or terminals. They can use the"
              + " network.";
      case RESTRICTED ->
          "Commands cannot read or write your files, but can change their modes, open your"
              + " terminals and use the network."
              + (Landlock.VERSION < Landlock.CLOSES_SOCKETS
                  ? " Through your session bus or Docker they can act as you."
                  : "");
      case NONE ->
          "As with SSH, commands can do all that you can. They can read the keys of this peer, and"
              + " so gain its rights as an administrator.";
    };
  }

  /** The name that users see, such as {@code isolated}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
