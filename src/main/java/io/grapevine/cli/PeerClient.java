package io.grapevine.cli;

import io.grapevine.coordination.UnsafeFileException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Calls the HTTP API of the peer that runs on this machine. */
final class PeerClient {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Set<String> EVERY_ADDRESS = Set.of("0.0.0.0", "::", "[::]", "localhost");
  private static final int ERRORS = 400;
  private static final int UNAUTHORIZED = 401;

  private final URI service;
  private final @Nullable String key;

  /** Whether this directory has a peer that is off. What has its port could forge answers. */
  private final boolean isOff;

  /** Only the peer that runs with the key gets it. Without a key file, calls have no key. */
  PeerClient(Settings settings) throws CommandException {
    Path keyFile = Path.of(settings.find("grapevine.access.key-file").orElse("data/access.key"));
    Optional<String> port = settings.find("server.port");
    try {
      Optional<URI> own =
          AddressFile.find(keyFile)
              .map(URI::create)
              .filter(url -> port.isEmpty() || port.get().equals(String.valueOf(url.getPort())));
      service = own.isPresent() ? own.get() : configured(settings);
      key = own.isPresent() ? Files.readString(keyFile).strip() : null;
      isOff = own.isEmpty() && Files.exists(keyFile);
    } catch (UnsafeFileException unsafe) {
      throw new CommandException(String.valueOf(unsafe.getMessage()));
    } catch (IOException unreadable) {
      throw new CommandException(
          "The key of the peer in %s cannot be read. Run this command as the user of the peer."
              .formatted(keyFile));
    }
  }

  private static URI configured(Settings settings) throws CommandException {
    String address = settings.find("server.address").orElse("127.0.0.1");
    String host = EVERY_ADDRESS.contains(address) ? "127.0.0.1" : address;
    String port = settings.find("server.port").orElse("8080");
    String path = settings.find("server.servlet.context-path").orElse("").replaceAll("/+$", "");
    boolean isTls = settings.find("server.ssl.enabled").filter("true"::equals).isPresent();
    String url =
        "%s://%s:%s%s"
            .formatted(
                isTls ? "https" : "http", host.contains(":") ? "[" + host + "]" : host, port, path);
    try {
      return URI.create(url);
    } catch (IllegalArgumentException wrong) {
      throw new CommandException(
          "%s is no address of a peer. Check server.address and server.port.".formatted(url));
    }
  }

  /** Whether a process listens at the address of the peer. */
  boolean isRunning() {
    try (Socket socket = new Socket()) {
      int port = service.getPort() < 0 ? 80 : service.getPort();
      socket.connect(new InetSocketAddress(service.getHost(), port), 1_000);
      return true;
    } catch (IOException nothingListens) {
      return false;
    }
  }

  /**
   * Makes a call without a body.
   *
   * @param path begins with a slash
   * @return the JSON of the answer; a missing node if it has no body
   * @throws CommandException if no peer answers, or if it refuses
   */
  JsonNode call(String method, String path) throws CommandException {
    if (isOff) {
      throw new CommandException(
          "The peer of this directory does not run, or not at that port. Start it with: java -jar"
              + " grapevine.jar");
    }
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(service + path))
            .method(method, BodyPublishers.noBody())
            .timeout(PATIENCE);
    if (key != null) {
      request.header("Authorization", "Bearer " + key);
    }
    try (HttpClient http = HttpClient.newBuilder().connectTimeout(PATIENCE).build()) {
      HttpResponse<String> answer = http.send(request.build(), BodyHandlers.ofString());
      JsonNode json = JsonMapper.shared().readTree(answer.body());
      if (answer.statusCode() == UNAUTHORIZED && key == null) {
        throw new CommandException(
            ("The peer at %s needs its key, and it does not run in this directory. Run this command"
                    + " in the directory of the peer, as its user.")
                .formatted(service));
      }
      if (answer.statusCode() >= ERRORS) {
        throw new CommandException(
            "The peer at %s answered with status %d. %s"
                .formatted(
                    service,
                    answer.statusCode(),
                    json.path("detail").asString(json.path("title").asString(""))));
      }
      return json;
    } catch (ConnectException nothingListens) {
      throw new CommandException(
          ("No peer answers at %s. Start one with: java -jar grapevine.jar%n"
                  + "If it runs in another directory, run this command there.")
              .formatted(service));
    } catch (IOException | JacksonException unusable) {
      throw new CommandException(
          "What answers at %s is no peer, or it is stuck: %s. Check --server.port."
              .formatted(service, unusable.getMessage()));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new CommandException("The call was interrupted.");
    }
  }
}
