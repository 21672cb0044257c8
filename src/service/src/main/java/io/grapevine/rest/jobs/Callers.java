package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.job.Client;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.AccessRules;
import io.grapevine.rest.access.KeyProofs;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.http.HttpHeaders;
import org.springframework.security.core.Authentication;

/**
 * Finds the client behind a call, also across peers. A peer that forwards a call states the name
 * that the client has there, and proves the client's key. The requester believes the name only as
 * that of a client of the forwarder, and checks the proof against its own keys.
 */
public final class Callers {
  private static final String BEARER = "Bearer ";

  private final Access access;
  private final AccessRules rules;
  private final PeerId self;

  Callers(Access access, AccessRules rules, PeerId self) {
    this.rules = rules;
    this.access = access;
    this.self = self;
  }

  /** The client that made a call at this peer. */
  public static Caller local(HttpServletRequest request) {
    if (Access.isForwarded(request) || !(request.getUserPrincipal() instanceof Authentication by)) {
      return new Caller(Set.of(), false);
    }
    return AccessLevel.ADMIN.isGrantedTo(by) ? Caller.ADMINISTRATOR : Caller.local(name(request));
  }

  private static String name(HttpServletRequest request) {
    String proven = request.getRemoteUser();
    return Access.EVERYONE.equals(proven) ? proven : Parameters.client(request, "");
  }

  /**
   * Builds the headers that identify the client to the requester in a forwarded call. They contain
   * neither its key nor a token. The token of an OIDC issuer is not a shared secret, so this peer's
   * administrators vouch for it.
   */
  Map<String, String> headers(PeerId requester, JobId job, HttpServletRequest request) {
    KeyProofs proofs = new KeyProofs(requester, self, job);
    Map<String, String> headers = new HashMap<>();
    Optional.ofNullable(request.getHeader(HttpHeaders.AUTHORIZATION))
        .filter(header -> header.regionMatches(true, 0, BEARER, 0, BEARER.length()))
        .map(header -> header.substring(BEARER.length()).strip())
        .ifPresent(key -> headers.put(PeerHttp.PROOF, proofs.ofKey(key)));
    if (request.getUserPrincipal() instanceof Authentication client) {
      headers.put(PeerHttp.CLIENT, name(request));
      if (client.getCredentials() instanceof Digest key) {
        // The bearer may be a token that stands for the key.
        headers.put(PeerHttp.PROOF, proofs.ofDigest(key));
      } else if (client.getName().startsWith(Client.SUBJECT)) {
        String subject = AccessLevel.ADMIN.isGrantedTo(client) ? "" : name(request);
        headers.put(PeerHttp.PROOF, String.join(",", proofs.ofAdministrators(access, subject)));
      }
    }
    return headers;
  }

  /**
   * Identifies the client of a call about a job. If the call was forwarded with a valid key proof,
   * a response header confirms that.
   */
  Caller of(JobId job, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    if (!Access.isForwarded(request)) {
      return local(request);
    }
    PeerId forwarder = PeerId.parse(request.getHeader(PeerHttp.CALLER));
    String stated = Objects.requireNonNullElse(request.getHeader(PeerHttp.CLIENT), "");
    Set<Client> names = new HashSet<>();
    // The forwarder states a name only if it has authenticated the client itself.
    if (Client.isName(stated)) {
      if (access.isOpen()) {
        return Caller.ADMINISTRATOR;
      }
      names.add(new Client(stated, forwarder));
    }
    AccessLevel needed = rules.neededFor(request);
    Optional<Authentication> proven =
        new KeyProofs(self, forwarder, job)
            .check(access, request)
            .filter(client -> needed != null && needed.isGrantedTo(client));
    if (proven.isPresent()) {
      response.setHeader(PeerHttp.PROOF, "accepted");
      names.add(Client.local(proven.get().getName()));
    }
    return new Caller(names, proven.filter(AccessLevel.ADMIN::isGrantedTo).isPresent());
  }
}
