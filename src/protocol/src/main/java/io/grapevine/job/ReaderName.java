package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * The name of a client that may access a job in addition to its submitter. This is a record rather
 * than a string because stored events and idempotency fingerprints encode each reader as an object.
 */
public record ReaderName(String name) {
  /**
   * Parses a reader name given by a submitter.
   *
   * @throws IllegalArgumentException if the string is not a valid name for a local client; the
   *     message describes the expected form
   */
  public static ReaderName parse(String text) {
    if (!Client.isName(text)) {
      throw new IllegalArgumentException("must be the name of a client, such as alice");
    }
    // API key names contain no @, but an OIDC subject may be an e-mail address.
    int at = text.lastIndexOf('@');
    if (at >= 0
        && (!text.startsWith(Client.SUBJECT)
            || PeerId.ofText(text.substring(at + 1)).isPresent())) {
      throw new IllegalArgumentException(
          "must be a client of this peer, such as alice or oidc:carol@example.com; a client of"
              + " another machine needs its own key on this peer");
    }
    return new ReaderName(text);
  }
}
