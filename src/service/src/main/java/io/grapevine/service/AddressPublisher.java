package io.grapevine.service;

import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Tokens;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;

/**
 * Writes the URL of the HTTP API to a file while the service runs, so that the command line finds
 * it.
 */
final class AddressPublisher implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(AddressPublisher.class);

  private final Access access;
  private final Tokens tokens;
  private volatile Closeable published = () -> {};

  private volatile boolean isRunning;

  AddressPublisher(Access access, Tokens tokens) {
    this.access = access;
    this.tokens = tokens;
  }

  @EventListener
  void publish(WebServerInitializedEvent listening) {
    var context = listening.getApplicationContext();
    // Skip if there is no key directory (the API is open), or if the event is from the management
    // server, which is the only one with a namespace.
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
              + " file in a dedicated, writable directory.",
          failed.getMessage());
    }
  }

  @Override
  public void start() {
    isRunning = true;
  }

  @Override
  public void stop() {
    isRunning = false;
    try {
      published.close();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  /**
   * Stops after the peer has drained, because running tasks may still call the API, but before the
   * web server.
   */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }
}
