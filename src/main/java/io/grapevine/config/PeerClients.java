package io.grapevine.config;

import io.grapevine.job.Digest;
import io.grapevine.rest.access.Access;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * What the other requesters need to know about the clients of a peer.
 *
 * @param secretOf gives the secret of a client. Peers that have the same secret for it share its
 *     idempotency keys
 * @param readerSecrets a client with one of these keys gets lists of all peers that have it
 * @param replicaSecrets peers that have one of these in common can hand all jobs over to each other
 * @param callbackSecretOf gives the secret that signs the callbacks of a client; only with HTTP
 * @param useHttp whether clients read their jobs over HTTP. A peer without HTTP takes over no jobs
 *     from others, since their clients could not get the results
 */
record PeerClients(
    Function<String, Digest> secretOf,
    List<Digest> readerSecrets,
    List<Digest> replicaSecrets,
    UnaryOperator<String> callbackSecretOf,
    boolean useHttp) {

  /** Clients without a key are identified by their name alone. */
  private static final Digest NO_SECRET = Digest.of(new byte[0]);

  /** The only client is the application around the peer. */
  static final PeerClients EMBEDDED =
      new PeerClients(_ -> NO_SECRET, List.of(), List.of(), _ -> "", false);

  /** The clients of the HTTP API. All peers that need no key are replicas of each other. */
  static PeerClients of(Access access) {
    return new PeerClients(
        client -> access.secretOf(client).orElse(NO_SECRET),
        access.readerSecrets(),
        access.isOpen() ? List.of(NO_SECRET) : access.administratorSecrets(),
        access::callbackSecret,
        true);
  }
}
