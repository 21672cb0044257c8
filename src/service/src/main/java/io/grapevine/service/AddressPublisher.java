package io.grapevine.service;

import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Tokens;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/**
 * Writes the URL of the HTTP API to a file while the service runs, so that the command line finds
 * it.
 */
final class AddressPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(AddressPublisher.class);

  private final Access access;
  private final Tokens tokens;
  private volatile Closeable published = () -> {};

  AddressPublisher(Access access, Tokens tokens) {
    this.access = access;
    this.tokens = tokens;
  }

  @EventListener
  void publish(WebServerInitializedEvent listening) {
    var context = listening.getApplicationContext();
    // Skip a peer with an open API that has no key directory, and the management server, which
    // alone has a namespace.
    if (!Files.isDirectory(access.keyFile().resolveSibling("."))
        || context.getServerNamespace() != null) {
      return;
    }
    String port = String.valueOf(listening.getWebServer().getPort());
    try {
      published =
          AddressFile.publish(
              access.keyFile(),
              ReadyMessage.address(context.getEnvironment(), port),
              tokens.forCommands());
    } catch (IOException failed) {
      LOG.warn(
          "Commands such as invite cannot find this peer: {}. Set grapevine.access.key-file to a"
              + " file in a writable directory of its own.",
          failed.getMessage());
    }
  }

  @EventListener(ContextClosedEvent.class)
  void withdraw() throws IOException {
    published.close();
  }
}
