package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/**
 * The request that submits a run, with its idempotency key. However often and by whichever process
 * it is sent, the peer makes one job of it.
 *
 * @param key the idempotency key
 * @param path the address for jobs or batches, with its query
 * @param body the JSON text
 * @param madeAt when the request was first stored
 */
record RunSubmission(String key, String path, String body, Instant madeAt) {
  /** An older request must start nothing: the peer may have dropped its files, or its key. */
  private static final Duration AGE_MAX = Duration.ofHours(1);

  private static final String NAMED = "run-";

  /**
   * A request with a new key.
   *
   * @param name that of {@code --once}; all runs with this name get the same key
   */
  static RunSubmission create(Optional<String> name, String path, Object body) {
    String key =
        name.map(it -> NAMED + PeerClient.encode(it) + "/1")
            .orElseGet(() -> UUID.randomUUID().toString());
    return new RunSubmission(key, path, new String(Json.write(body), UTF_8), Instant.now());
  }

  static RunSubmission of(JsonNode json) {
    return new RunSubmission(
        json.required("key").asString(),
        json.required("path").asString(),
        json.required("body").asString(),
        Instant.ofEpochMilli(json.required("madeAt").asLong()));
  }

  Map<String, Object> toJson() {
    return Map.of("key", key, "path", path, "body", body, "madeAt", madeAt.toEpochMilli());
  }

  /** Whether the key comes from a name, so that another run can have used it. */
  boolean isNamed() {
    return key.startsWith(NAMED);
  }

  /** The same request with the next key of its name, for when the job of this key never began. */
  RunSubmission withNextKey() {
    int end = key.lastIndexOf('/') + 1;
    String next = key.substring(0, end) + (Integer.parseInt(key.substring(end)) + 1);
    return new RunSubmission(next, path, body, madeAt);
  }

  boolean isStale() {
    return madeAt.plus(AGE_MAX).isBefore(Instant.now());
  }

  /** Returns the id of the job or batch, which may be that of an earlier try. */
  String send(PeerClient peer) throws IOException {
    return post(peer, path, body.getBytes(UTF_8));
  }

  /**
   * Makes sure that the request starts nothing from now on. To look its job up would not be enough,
   * since an earlier try may still wait for the peer's disk. So this uses up the key with a job
   * that no machine can take, and that expires by itself.
   *
   * @return false if it is too late: the key has a job, and {@link #send} finds it
   */
  boolean withdraw(PeerClient peer) throws IOException {
    Object never = Map.of("attribute", "files", "is", "EQUALS", "value", "withdrawn");
    Map<String, Object> placeholder =
        Map.of(
            "type", "run",
            "payload", Map.of("command", List.of("true")),
            "timeout", "10s",
            "labels", Map.of("run", "withdrawn"),
            "requirements", Map.of("hard", List.of(never)));
    try {
      post(peer, "/api/v1/jobs", Json.write(placeholder));
      return true;
    } catch (PeerException refused) {
      if (isConflict(refused)) {
        return false;
      }
      throw refused;
    }
  }

  /** Whether the peer says that another request has used the key. */
  static boolean isConflict(PeerException refused) {
    return refused.is("idempotency-conflict");
  }

  private String post(PeerClient peer, String address, byte[] json) throws IOException {
    Map<String, String> headers =
        Map.of("Content-Type", "application/json", "Idempotency-Key", key);
    JsonNode answer = PeerClient.json(peer.open("POST", address, headers, out -> out.write(json)));
    String id = answer.path("id").asString("");
    if (id.isEmpty()) {
      throw new PeerException(PeerException.NO_ANSWER, "The answer of the peer was cut off.");
    }
    return id;
  }
}
