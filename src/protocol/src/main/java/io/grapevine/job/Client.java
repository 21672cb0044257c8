package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.regex.Pattern;

/**
 * A client of a peer. Each peer names its own clients, so a name is unique only within one peer.
 *
 * @param name the name of the client's API key, or {@code oidc:} followed by the subject of its
 *     token
 * @param peer the peer that assigned the name
 */
public record Client(String name, PeerId peer) {
  /** The name prefix of clients that authenticate through OIDC. No API key has such a name. */
  public static final String SUBJECT = "oidc:";

  private static final Pattern NAME = Pattern.compile("[!-~]([ -~]{0,126}[!-~])?");

  /**
   * Whether the string is a valid client name: 1 to 128 printable ASCII characters without leading
   * or trailing spaces.
   */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns {@code name@peerId}. */
  @Override
  public String toString() {
    return name + "@" + peer;
  }
}
