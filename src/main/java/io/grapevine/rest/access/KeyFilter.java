package io.grapevine.rest.access;

import io.grapevine.coordination.PeerHttp;
import io.grapevine.coordination.TunnelSecret;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.problem.CompatibleApis;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.AuthenticationException;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.oauth2.server.resource.authentication.BearerTokenAuthenticationToken;
import org.springframework.security.oauth2.server.resource.web.BearerTokenResolver;
import org.springframework.security.oauth2.server.resource.web.DefaultBearerTokenResolver;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Finds the client of a request. Only a header has a key: a browser would send a cookie to every
 * port of the host, and so to the servers of other users.
 */
final class KeyFilter extends OncePerRequestFilter {
  /** The client of all who use language models without a key. No key has such a name. */
  private static final String LOCAL_CLIENT = "local:anonymous";

  private static final List<String> PROXY_HEADERS =
      List.of(
          "Forwarded",
          "Via",
          "X-Forwarded-For",
          "X-Forwarded-Host",
          "X-Forwarded-Prefix",
          "X-Forwarded-Proto",
          "X-Real-IP");

  private final BearerTokenResolver header = new DefaultBearerTokenResolver();
  private final Access access;
  private final PeerId self;
  private final AuthenticationManager keyCheck;
  private final UnknownKeys unknownKeys;
  private final AccessProblems problems;

  KeyFilter(
      Access access,
      PeerId self,
      AuthenticationManager keyCheck,
      UnknownKeys unknownKeys,
      AccessProblems problems) {
    this.access = access;
    this.self = self;
    this.keyCheck = keyCheck;
    this.unknownKeys = unknownKeys;
    this.problems = problems;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    if (Access.isForwarded(request)
        && !TunnelSecret.matches(request.getHeader(TunnelSecret.HEADER))) {
      response.setStatus(HttpServletResponse.SC_FORBIDDEN);
      return;
    }
    Authentication client;
    try {
      client = access.isOpen() ? Access.everyone() : byKey(request);
    } catch (AuthenticationException refused) {
      // Some clients of compatible APIs insist on a key, so their users give them any text.
      client = withoutKey(request);
      if (client == null) {
        if (!unknownKeys.forward(request, response)) {
          problems.commence(request, response, refused);
        }
        return;
      }
    }
    if (client != null) {
      SecurityContextHolder.setContext(new SecurityContextImpl(client));
    }
    chain.doFilter(request, response);
  }

  private @Nullable Authentication byKey(HttpServletRequest request) throws IOException {
    if (Access.isFromReplica(request)) {
      PeerId replica = PeerId.parse(request.getHeader(PeerHttp.CALLER));
      return new KeyProofs(self, replica, request.getServletPath())
          .check(access, request)
          .orElse(null);
    }
    String key = header.resolve(request);
    if (key == null && CompatibleApis.isDropInCall(request)) {
      key = request.getHeader("X-Api-Key");
    }
    return key == null || key.isBlank()
        ? withoutKey(request)
        : keyCheck.authenticate(new BearerTokenAuthenticationToken(key));
  }

  /** The right holds for this one call, so it reaches no job. */
  private @Nullable Authentication withoutKey(HttpServletRequest request) {
    return access.areModelsOpen()
            && CompatibleApis.isDropInCall(request)
            && isFromThisMachine(request)
        ? Access.authenticated(LOCAL_CLIENT, Right.SUBMIT)
        : null;
  }

  /** A proxy on this machine brings clients from elsewhere. Its headers or its name show it. */
  private static boolean isFromThisMachine(HttpServletRequest request) {
    return !Access.isForwarded(request)
        && isLoopback(request.getRemoteAddr())
        && isLoopback(request.getLocalAddr())
        && isLoopback(request.getServerName())
        && PROXY_HEADERS.stream().allMatch(name -> request.getHeader(name) == null);
  }

  private static boolean isLoopback(String host) {
    try {
      return host.equalsIgnoreCase("localhost") || InetAddress.ofLiteral(host).isLoopbackAddress();
    } catch (IllegalArgumentException name) {
      return false;
    }
  }
}
