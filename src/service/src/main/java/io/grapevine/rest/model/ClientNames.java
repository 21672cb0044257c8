package io.grapevine.rest.model;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Client;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Optional;

/** Reads clients as people write them: {@code alice}, or {@code bob@nas}. */
final class ClientNames {
  private ClientNames() {}

  /**
   * Resolves a text to a client. A machine name is replaced by its peer id, because any machine
   * could claim that name later.
   *
   * @throws IllegalArgumentException with what the text must be, if it names no single client
   */
  static Client resolve(String text, PeerNames names) {
    int at = text.lastIndexOf('@');
    String machine = text.substring(at + 1);
    Optional<PeerId> id = at < 0 ? Optional.empty() : PeerId.ofText(machine);
    // An OIDC subject may be an e-mail address. Its domain is never read as a machine name, which
    // any peer could claim.
    if (at < 0 || (id.isEmpty() && text.startsWith(Client.SUBJECT))) {
      return Client.local(name(text));
    }
    PeerId peer = id.orElseGet(() -> onlyBearer(machine, names));
    return new Client(name(text.substring(0, at)), peer.equals(names.self()) ? null : peer);
  }

  private static String name(String text) {
    if (!Client.isName(text)) {
      throw new IllegalArgumentException("must be the name of a client, such as alice or bob@nas");
    }
    return text;
  }

  /**
   * Finds the one peer with this name. Offline peers count too, so that another peer cannot take
   * over their name.
   */
  private static PeerId onlyBearer(String machine, PeerNames names) {
    List<PeerId> bearers =
        names.peers().stream()
            .filter(peer -> names.find(peer).equals(Optional.of(machine)))
            .limit(2)
            .toList();
    if (bearers.size() != 1) {
      throw new IllegalArgumentException(
          (bearers.isEmpty() ? "names an unknown machine" : "names several machines")
              + "; write a peer id from /api/v1/workers behind the @");
    }
    return bearers.getFirst();
  }
}
