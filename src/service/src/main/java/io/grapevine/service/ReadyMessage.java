package io.grapevine.service;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Tokens;
import io.grapevine.starter.Peer;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import java.io.Console;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;

/** Logs the peer's address and an example call once startup is complete. */
record ReadyMessage(
    Environment environment,
    PeerProperties properties,
    PeerNames names,
    Peer peer,
    Access access,
    Tokens tokens) {
  private static final Logger LOG = LoggerFactory.getLogger(ReadyMessage.class);

  @EventListener(ApplicationReadyEvent.class)
  void ready() {
    if (peer.ownHost().filter(host -> host.duplicate().isDone()).isPresent()) {
      return; // DuplicatePeerShutdown logs why the peer stops.
    }
    LOG.info("{} is ready as peer {} at {}", names.own(), peer.peerId(), peer.addresses());
    String port = environment.getProperty("local.server.port");
    if (port == null) {
      return;
    }
    String service = address(environment, port);
    explainAccess(service);
    if (properties.roles().contains(Role.REQUESTER)
        && !environment.containsProperty("grapevine.worker.work-types")) {
      LOG.info(
          "Try   curl {}-H 'Content-Type: application/json' -H 'Prefer: wait=10'"
              + " -d '{\"type\":\"echo\",\"payload\":\"hello\"}' {}/api/v1/jobs",
          access.isOpen()
              ? ""
              : "-H \"Authorization: Bearer $(cat '%s')\" ".formatted(access.keyFile()),
          service);
    }
  }

  /** Prints the login link only to a terminal, because other users may be able to read the log. */
  private void explainAccess(String service) {
    if (access.isOpen()) {
      LOG.info("Open {}/ without a key. Anyone who can connect has full access.", service);
      return;
    }
    LOG.info("The web UI is at {}/. To log in, run: grapevine open", service);
    Optional.ofNullable(System.console())
        .filter(Console::isTerminal)
        // Browsers do not send the URL fragment, so the login code never appears in proxy logs.
        .ifPresent(terminal -> terminal.printf("%n  %s/%s%n%n", service, tokens.ownLink()));
  }

  /** Returns the service's local URL, without a trailing slash. */
  static String address(Environment environment, String port) {
    String bound = environment.getProperty("server.address", "");
    boolean isEverywhere = bound.isBlank() || bound.equals("0.0.0.0") || bound.equals("::");
    String host = isEverywhere ? "localhost" : bound;
    return "%s://%s:%s%s"
        .formatted(
            environment.getProperty("server.ssl.enabled", Boolean.class, false) ? "https" : "http",
            host.contains(":") ? "[" + host + "]" : host,
            port,
            environment.getProperty("server.servlet.context-path", "").replaceAll("/+$", ""));
  }
}
