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
 * Refuses requests that a web page of another site makes a browser send, with any method. Browsers
 * can reach a peer on loopback or in a private network, and strangers outside cannot.
 *
 * <p>Two signs tell such a request, and a page can forge neither. {@code Host} is an unknown name,
 * which its owner pointed at this peer (DNS rebinding). Or {@code Sec-Fetch-Site} and {@code
 * Origin} name another site. Programs that are not browsers send an address or a known name, and
 * neither of the other two headers.
 */
final class ForeignRequestFilter extends OncePerRequestFilter {

  private final Set<String> allowedHosts;

  /**
   * @param allowedHosts further names of this peer, without ports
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
      return ("The request names the host %s, which this peer does not know as its own. Use the IP"
              + " address, or add the name to grapevine.rest.allowed-hosts.")
          .formatted(nameIn(host));
    }
    return isFromAnotherSite(request, host == null ? "" : host)
        ? "The request comes from a page of another site. Copy the address into a new tab. If"
            + " the page is this peer's own, behind a proxy, add the name of its host to"
            + " grapevine.rest.allowed-hosts."
        : null;
  }

  /**
   * Whether this host name is trusted. LAN names such as nas.lan are not by default, since any
   * device on that network can answer for them.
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
      // Another port of the same host is the same site, and may belong to another user.
      case "cross-site", "same-site" -> !isLinkToPage(request);
      // Old browsers send only Origin, as do all browsers to a remote host without TLS.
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

  /** The host without its port, in the form in which names are compared. */
  private static String nameIn(String authority) {
    return authority.replaceFirst(":[0-9]*$", "").replaceFirst("\\.$", "").toLowerCase(Locale.ROOT);
  }

  /** Holds this machine's names. They are resolved lazily, since that may need a DNS query. */
  private static final class MachineNames {
    static final Set<String> ALL = find();

    private MachineNames() {}

    /** The host name, its first label, and the name that the machine has in multicast DNS. */
    private static Set<String> find() {
      String name = nameIn(LocalHostName.find().orElse("localhost"));
      String label = name.split("\\.", 2)[0];
      return Set.copyOf(List.of(name, label, label + ".local"));
    }
  }
}
