package io.grapevine.job;

import java.util.Objects;
import java.util.Optional;

/**
 * The version of Grapevine.
 *
 * <p>Peers must be able to learn each other's version even if their protocols are otherwise
 * incompatible. The version is therefore sent in two places whose format must never change: at the
 * start of an invitation, and as the agent string of libp2p's Identify protocol.
 */
public final class Version {
  /**
   * The running version. It comes from the jar's manifest, because the build information of an
   * embedding application describes that application.
   */
  public static final String CURRENT =
      Objects.requireNonNullElse(
          Version.class.getPackage().getImplementationVersion(), "development");

  private static final String AGENT_PREFIX = "grapevine/";

  /** The agent string that this program sends in libp2p's Identify protocol. */
  public static final String AGENT = AGENT_PREFIX + CURRENT;

  private Version() {}

  /**
   * Whether a string received from another peer is a well-formed version, and therefore safe to
   * print.
   */
  public static boolean isValid(String version) {
    return version.matches("[\\w.+-]{1,64}");
  }

  /** Extracts the version from an Identify agent string; empty if the agent is not Grapevine. */
  public static Optional<String> ofAgent(String agent) {
    return Optional.of(agent)
        .filter(name -> name.startsWith(AGENT_PREFIX))
        .map(name -> name.substring(AGENT_PREFIX.length()))
        .filter(Version::isValid);
  }
}
