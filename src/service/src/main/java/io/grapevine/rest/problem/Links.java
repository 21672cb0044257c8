package io.grapevine.rest.problem;

import org.springframework.web.servlet.support.ServletUriComponentsBuilder;

/**
 * Builds links to this peer's resources. The links omit the scheme and host, which are not reliably
 * known behind a proxy.
 */
public final class Links {
  private Links() {}

  /** Returns the path as the current request's client sees it, including any proxy prefix. */
  public static String to(String path) {
    String link = ServletUriComponentsBuilder.fromCurrentContextPath().path(path).build().getPath();
    return link == null || link.isEmpty() ? "/" : link;
  }
}
