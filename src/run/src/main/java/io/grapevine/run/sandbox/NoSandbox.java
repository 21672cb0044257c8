package io.grapevine.run.sandbox;

import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Confinement;
import java.util.Map;

/** The level {@code none}: the command is the owner, with the owner's home and {@code /tmp}. */
final class NoSandbox implements Sandbox {
  @Override
  public Entrance prepare(Layout layout) {
    return new Entrance(
        Supervisor.Launch.NEW_SESSION,
        layout.project(),
        RestrictedSandbox.shortTemporary(layout),
        Map.of("HOME", System.getProperty("user.home")),
        Confinement.NONE);
  }
}
