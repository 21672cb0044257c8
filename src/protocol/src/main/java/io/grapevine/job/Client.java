package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.regex.Pattern;

/**
 * A client of a peer. Each peer names its own clients, so a name is unique only within one peer.
 *
 * @param name the name of its key, or {@code oidc:} and the subject of its token
 * @param peer the peer that gave it the name
 */
public record Client(String name, PeerId peer) {
  /** The name prefix of clients that authenticate through OIDC. No API key has such a name. */
  public static final String SUBJECT = "oidc:";

  private static final Pattern NAME = Pattern.compile("[!-~]([ -~]{0,126}[!-~])?");

  /** Whether a text has 1 to 128 printable ASCII characters, and no space at either end. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns the name, {@code @} and the id of the peer. */
  @Override
  public String toString() {
    return name + "@" + peer;
  }
}
