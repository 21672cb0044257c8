package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A client of a peer. Each peer names its own clients, so a name counts only together with its
 * peer.
 *
 * @param name of its key, or {@code oidc:} and the subject of its token
 * @param peer that gave it the name; absent for a client of this peer
 */
public record Client(String name, @Nullable PeerId peer) {
  /** Begins the names of the clients of an OIDC issuer; no key has such a name. */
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

  /**
   * The client of another peer behind a name. A successor names the client of a job {@code
   * name@PEER-ID}, unless it is a replica of that peer.
   */
  public static Optional<Client> handedOverBy(String name) {
    int at = name.lastIndexOf('@');
    return at < 1
        ? Optional.empty()
        : PeerId.ofText(name.substring(at + 1))
            .map(peer -> new Client(name.substring(0, at), peer));
  }

  /** The peer of this client and all peers that had its job before. Each needs the permission. */
  public List<PeerId> peers() {
    List<PeerId> peers = new ArrayList<>();
    Optional.ofNullable(peer).ifPresent(peers::add);
    handedOverBy(name).ifPresent(earlier -> peers.addAll(earlier.peers()));
    return peers;
  }

  /** The name, and for a client of another peer {@code @} and the id of that peer. */
  @Override
  public String toString() {
    return peer == null ? name : name + "@" + peer;
  }
}
