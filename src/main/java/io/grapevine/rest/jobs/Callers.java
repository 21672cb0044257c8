package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.Client;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessRules;
import io.grapevine.rest.access.KeyProofs;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.replicas.ClientProofs;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.security.core.Authentication;

/**
 * Finds the client behind a call, also across peers. A peer that forwards a call states the name
 * that the client has there, and proves the client's key. The requester believes the name only as
 * that of a client of the forwarder, and checks the proof against its own keys.
 */
final class Callers {
  private final Access access;
  private final AccessRules rules;
  private final PeerId self;

  Callers(Access access, AccessRules rules, PeerId self) {
    this.rules = rules;
    this.access = access;
    this.self = self;
  }

  /** The client that made a call at this peer, or for which a replica asks for a list. */
  static Caller local(HttpServletRequest request) {
    boolean isAboutOneJob = Access.isForwarded(request) && !Access.isFromReplica(request);
    if (isAboutOneJob || !(request.getUserPrincipal() instanceof Authentication by)) {
      return new Caller(Set.of(), false);
    }
    return Right.ADMIN.isHeldBy(by)
        ? Caller.ADMINISTRATOR
        : Caller.local(ClientProofs.name(request));
  }

  /** The headers that tell a requester of the client. They contain neither its key nor a token. */
  Map<String, String> headers(PeerId requester, JobId job, HttpServletRequest request) {
    return ClientProofs.headers(access, new KeyProofs(requester, self, job), request);
  }

  /** The client of a call about a job. Tells a forwarder in the response if its proof holds. */
  Caller of(JobId job, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    if (!Access.isForwarded(request)) {
      return local(request);
    }
    PeerId forwarder = PeerId.parse(request.getHeader(PeerHttp.CALLER));
    String stated = Objects.requireNonNullElse(request.getHeader(PeerHttp.CLIENT), "");
    Set<Client> names = new HashSet<>();
    // A call without a name is that of a stranger to the forwarder.
    if (Client.isName(stated)) {
      if (access.isOpen()) {
        return Caller.ADMINISTRATOR;
      }
      names.add(new Client(stated, forwarder));
    }
    Right needed = rules.neededFor(request.getMethod(), request.getServletPath());
    Optional<Authentication> proven =
        new KeyProofs(self, forwarder, job)
            .check(access, request)
            .filter(client -> needed != null && needed.isHeldBy(client));
    if (proven.isPresent()) {
      response.setHeader(PeerHttp.PROOF, "accepted");
      names.add(Client.local(proven.get().getName()));
    }
    return new Caller(names, proven.filter(Right.ADMIN::isHeldBy).isPresent());
  }
}
