package io.grapevine.rest.server;

import io.grapevine.coordination.machine.LocalHostName;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Rejects cross-site browser requests, whatever their method. Otherwise a malicious web page could
 * use a visitor's browser to reach a peer on loopback or in a private network.
 *
 * <p>Such a request is recognized by headers that a page cannot forge. Either {@code Host} is an
 * unknown name that an attacker has pointed at this peer (DNS rebinding), or {@code Sec-Fetch-Site}
 * or {@code Origin} indicates another site. Other HTTP clients are not affected, because they send
 * an IP address or a known name, and neither of the other two headers.
 */
final class ForeignRequestFilter extends OncePerRequestFilter {

  private final Set<String> allowedHosts;

  /**
   * @param allowedHosts additional host names of this peer, without ports
   */
  ForeignRequestFilter(Collection<String> allowedHosts) {
    this.allowedHosts =
        allowedHosts.stream()
            .map(ForeignRequestFilter::nameIn)
            .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    String objection = objection(request);
    if (objection == null) {
      chain.doFilter(request, response);
    } else {
      ProblemWriter.write(
          request, response, ProblemException.of(ProblemType.FOREIGN_REQUEST, objection));
    }
  }

  private @Nullable String objection(HttpServletRequest request) {
    // Read the raw header, since forwarding headers can change the server name that Tomcat reports.
    String host = request.getHeader(HttpHeaders.HOST);
    if (host != null && !isKnown(nameIn(host))) {
      return ("The request is for the host %s, which is not a known name of this peer. Use the IP"
              + " address, or add the name to grapevine.rest.allowed-hosts.")
          .formatted(nameIn(host));
    }
    return isFromAnotherSite(request, host == null ? "" : host)
        ? "The request comes from a page of another site. Copy the address into a new tab. If the"
            + " page is this peer's web UI behind a proxy, add the proxy's host name to"
            + " grapevine.rest.allowed-hosts."
        : null;
  }

  /**
   * Whether this host name is trusted. LAN names such as nas.lan are not trusted by default, since
   * any device on that network can spoof them.
   */
  private boolean isKnown(String name) {
    return name.equals("localhost")
        || allowedHosts.contains(name)
        || isAddress(name)
        || MachineNames.ALL.contains(name);
  }

  private static boolean isAddress(String name) {
    try {
      InetAddress _ = InetAddress.ofLiteral(name);
      return true;
    } catch (IllegalArgumentException other) {
      return false;
    }
  }

  private boolean isFromAnotherSite(HttpServletRequest request, String host) {
    String origin = request.getHeader(HttpHeaders.ORIGIN);
    return switch (request.getHeader("Sec-Fetch-Site")) {
      case "same-origin", "none" -> false;
      // Treat same-site as foreign too: it includes other ports on the same host, which may belong
      // to another user.
      case "cross-site", "same-site" -> !isLinkToPage(request);
      // Old browsers send only Origin. So do current ones if the host is remote and has no TLS.
      case null, default -> origin != null && !isOwn(origin, host);
    };
  }

  /**
   * Whether this is a top-level navigation to the web UI or Swagger UI, as when a user follows a
   * link in the documentation. The web UI is the same for everyone, and the site with the link
   * cannot read it.
   */
  private static boolean isLinkToPage(HttpServletRequest request) {
    String path = request.getRequestURI().substring(request.getContextPath().length());
    return request.getMethod().equals("GET")
        && "document".equals(request.getHeader("Sec-Fetch-Dest"))
        && (path.equals("/") || path.startsWith("/swagger-ui"));
  }

  private boolean isOwn(String origin, String host) {
    int scheme = origin.indexOf("://");
    if (scheme < 0) {
      return false;
    }
    String authority = origin.substring(scheme + 3);
    return withoutDefaultPort(authority).equalsIgnoreCase(withoutDefaultPort(host))
        || allowedHosts.contains(nameIn(authority));
  }

  private static String withoutDefaultPort(String authority) {
    return authority.replaceFirst(":(80|443)$", "");
  }

  /** Normalizes a host for comparison: lower case, without port or trailing dot. */
  private static String nameIn(String authority) {
    return authority.replaceFirst(":[0-9]*$", "").replaceFirst("\\.$", "").toLowerCase(Locale.ROOT);
  }

  /** Holds this machine's names. They are resolved lazily, since that may need a DNS query. */
  private static final class MachineNames {
    static final Set<String> ALL = find();

    private MachineNames() {}

    /** Returns the host name, its first label, and the machine's mDNS name. */
    private static Set<String> find() {
      String name = nameIn(LocalHostName.find().orElse("localhost"));
      String label = name.split("\\.", 2)[0];
      return Set.copyOf(List.of(name, label, label + ".local"));
    }
  }
}
