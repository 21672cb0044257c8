package io.grapevine.rest.server;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Collections;
import java.util.regex.Pattern;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Uses {@code X-Forwarded-Prefix}, the path under which a proxy exposes this peer, as the context
 * path, so that generated links work through the proxy.
 *
 * <p>Any client may send the header, since it changes only the links in that client's own response,
 * and they stay on the same host. For other proxy headers, see {@code
 * server.forward-headers-strategy}.
 */
final class ForwardedPrefixFilter extends OncePerRequestFilter {
  private static final String HEADER = "X-Forwarded-Prefix";
  private static final Pattern PATH = Pattern.compile("(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*){1,16}");

  @Override
  protected boolean shouldNotFilterErrorDispatch() {
    return false;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    String prefix = prefix(request);
    chain.doFilter(
        PATH.matcher(prefix).matches() ? new Prefixed(request, prefix) : request, response);
  }

  /** Concatenates the header's values, since each proxy in a chain appends its own prefix. */
  private static String prefix(HttpServletRequest request) {
    return String.join(",", Collections.list(request.getHeaders(HEADER)))
        .replaceAll("/?\\s*(,\\s*|$)", "");
  }

  /** A request as the client sent it to the proxy. */
  private static final class Prefixed extends HttpServletRequestWrapper {
    private final String prefix;

    Prefixed(HttpServletRequest request, String prefix) {
      super(request);
      this.prefix = prefix;
    }

    @Override
    public String getContextPath() {
      return prefix;
    }

    @Override
    public String getRequestURI() {
      return prefix + super.getRequestURI().substring(super.getContextPath().length());
    }

    @Override
    public StringBuffer getRequestURL() {
      StringBuffer url = super.getRequestURL();
      return url.replace(
          url.length() - super.getRequestURI().length(), url.length(), getRequestURI());
    }
  }
}
