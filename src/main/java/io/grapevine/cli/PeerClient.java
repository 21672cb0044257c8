package io.grapevine.cli;

import io.grapevine.coordination.UnsafeFileException;
import java.io.IOException;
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

/** Calls the HTTP API of the peer that runs in this directory. */
final class PeerClient {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int ERRORS = 400;

  /** The detail of such an answer says all that the user needs. */
  private static final Set<Integer> REFUSALS = Set.of(400, 409);

  private final URI service;

  /** Null if the peer is open. */
  private final @Nullable String key;

  /**
   * Finds the peer by its {@link AddressFile} only. A program of another user can have any other
   * port, and could forge an invitation or a removal.
   *
   * @throws CommandException if the peer does not run, or not at the port that the settings name
   */
  PeerClient(Settings settings) throws CommandException {
    Path keyFile = keyFile(settings);
    Optional<String> port = settings.find("server.port");
    service =
        address(keyFile)
            .filter(url -> port.isEmpty() || port.get().equals(String.valueOf(url.getPort())))
            .orElseThrow(
                () ->
                    new CommandException(
                        "The peer of this directory does not run, or not at that port. Start it, or"
                            + " run this command in the directory of the peer."));
    try {
      key = Files.exists(keyFile) ? Files.readString(keyFile).strip() : null;
    } catch (IOException unreadable) {
      throw unreadable(keyFile);
    }
  }

  /** Whether the peer of this directory runs. */
  static boolean isRunning(Settings settings) throws CommandException {
    return address(keyFile(settings)).isPresent();
  }

  private static Path keyFile(Settings settings) {
    return Path.of(settings.find("grapevine.access.key-file").orElse("data/access.key"));
  }

  private static Optional<URI> address(Path keyFile) throws CommandException {
    try {
      return AddressFile.find(keyFile).map(URI::create);
    } catch (UnsafeFileException unsafe) {
      throw new CommandException(String.valueOf(unsafe.getMessage()));
    } catch (IOException unreadable) {
      throw unreadable(keyFile);
    }
  }

  private static CommandException unreadable(Path keyFile) {
    return new CommandException(
        "The key of the peer in %s cannot be read. Run this command as the user of the peer."
            .formatted(keyFile));
  }

  /**
   * Makes a call without a body.
   *
   * @param path begins with a slash
   * @return the JSON of the answer; a missing node if it has no body
   * @throws CommandException if no peer answers, or if it refuses
   */
  JsonNode call(String method, String path) throws CommandException {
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
      if (REFUSALS.contains(answer.statusCode()) && json.hasNonNull("detail")) {
        throw new CommandException(json.path("detail").asString());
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
    } catch (IOException | JacksonException unusable) {
      throw new CommandException(
          "The peer at %s does not answer: %s. Look at its log.".formatted(service, unusable));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new CommandException("The call was interrupted.");
    }
  }
}
