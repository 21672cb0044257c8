package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * Names a client of the requester that may use a job besides its submitter. It is a record and not
 * a string because stored events and idempotency fingerprints have an object for each reader.
 */
public record ReaderName(String name) {
  /**
   * Reads a name that a submitter has given.
   *
   * @throws IllegalArgumentException with what the text must be, if it cannot name a local client
   */
  public static ReaderName parse(String text) {
    if (!Client.isName(text)) {
      throw new IllegalArgumentException("must be the name of a client, such as alice");
    }
    // The name of a key has no @, but an OIDC subject may be an e-mail address.
    int at = text.lastIndexOf('@');
    if (at >= 0
        && (!text.startsWith(Client.SUBJECT)
            || PeerId.ofText(text.substring(at + 1)).isPresent())) {
      throw new IllegalArgumentException(
          "must be a client of this peer, such as alice or oidc:carol@example.com; a client of"
              + " another machine needs a key here");
    }
    return new ReaderName(text);
  }
}
