package io.grapevine.libp2p.yamux;

/** Sessions for tests. */
public final class YamuxSessions {
  private YamuxSessions() {}

  /** A session with nothing but its own limits. */
  public static YamuxSession alone(boolean dialer, YamuxConfig config) {
    return new YamuxSession(dialer, config, new BufferBudget(_ -> true, () -> false));
  }
}
