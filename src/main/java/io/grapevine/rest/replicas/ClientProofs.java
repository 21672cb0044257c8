package io.grapevine.rest.replicas;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.Client;
import io.grapevine.job.Digest;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.KeyProofs;
import io.grapevine.rest.access.Right;
import jakarta.servlet.http.HttpServletRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.http.HttpHeaders;
import org.springframework.security.core.Authentication;

/**
 * Identifies the client of a request to other peers. A client with a key is proven by that key. The
 * token of an OIDC issuer is not a shared secret, so the keys of this peer's administrators vouch
 * for such a client.
 */
public final class ClientProofs {
  private static final String BEARER = "Bearer ";

  private ClientProofs() {}

  /** The name of an authenticated client at this peer. */
  public static String name(HttpServletRequest request) {
    String proven = request.getRemoteUser();
    return Access.EVERYONE.equals(proven) ? proven : Parameters.client(request, "");
  }

  /** The headers for a call on behalf of the client. They contain neither its key nor a token. */
  public static Map<String, String> headers(
      Access access, KeyProofs proofs, HttpServletRequest request) {
    Map<String, String> headers = new HashMap<>();
    bearer(request).ifPresent(key -> headers.put(PeerHttp.PROOF, proofs.ofKey(key)));
    if (request.getUserPrincipal() instanceof Authentication client) {
      headers.put(PeerHttp.CLIENT, name(request));
      if (client.getCredentials() instanceof Digest key) {
        // The bearer may be a token that stands for the key.
        headers.put(PeerHttp.PROOF, proofs.ofDigest(key));
      } else if (hasToken(request)) {
        String subject = Right.ADMIN.isHeldBy(client) ? "" : name(request);
        headers.put(PeerHttp.PROOF, String.join(",", proofs.ofAdministrators(access, subject)));
      }
    }
    return headers;
  }

  /** The digests of the keys of which a peer needs one to be a replica for this client. */
  static List<Digest> secrets(Access access, HttpServletRequest request) {
    if (access.isOpen()) {
      return access.readerSecrets();
    }
    if (request.getUserPrincipal() instanceof Authentication client
        && client.getCredentials() instanceof Digest key) {
      return List.of(key);
    }
    return hasToken(request)
        ? access.administratorSecrets()
        : bearer(request).map(sent -> Digest.of(sent.getBytes(UTF_8))).stream().toList();
  }

  private static boolean hasToken(HttpServletRequest request) {
    return request.getUserPrincipal() instanceof Authentication client
        && client.getName().startsWith(Client.SUBJECT);
  }

  private static Optional<String> bearer(HttpServletRequest request) {
    return Optional.ofNullable(request.getHeader(HttpHeaders.AUTHORIZATION))
        .filter(header -> header.regionMatches(true, 0, BEARER, 0, BEARER.length()))
        .map(header -> header.substring(BEARER.length()).strip());
  }
}
