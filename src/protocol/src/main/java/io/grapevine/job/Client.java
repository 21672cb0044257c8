package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A client of a peer. Each peer names its own clients, so a name is unique only within one peer.
 *
 * @param name of its key, or {@code oidc:} and the subject of its token
 * @param peer that gave it the name; absent for a client of this peer
 */
public record Client(String name, @Nullable PeerId peer) {
  /** The name prefix of clients that authenticate through OIDC. No API key has such a name. */
  public static final String SUBJECT = "oidc:";

  private static final Pattern NAME = Pattern.compile("[!-~]([ -~]{0,126}[!-~])?");

  /** A client of this peer. */
  public static Client local(String name) {
    return new Client(name, null);
  }

  /** Whether a text has 1 to 128 printable ASCII characters, and no space at either end. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** The name, and for a client of another peer {@code @} and the id of that peer. */
  @Override
  public String toString() {
    return peer == null ? name : name + "@" + peer;
  }
}
