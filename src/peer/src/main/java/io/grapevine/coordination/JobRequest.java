package io.grapevine.coordination;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.std.ToStringSerializer;

/**
 * A client's request for a job.
 *
 * @param client the name of the client; quotas and idempotency keys are per client
 * @param idempotencyKey a client-chosen key of 1 to 255 characters; repeating a request with the
 *     same key returns the same job
 * @param defaults the client's general defaults, which yield to those of queues and handlers. They
 *     are not part of the idempotency fingerprint
 */
public record JobRequest(
    WorkType type,
    Content payload,
    JobOptions options,
    String client,
    @Nullable String idempotencyKey,
    JobOptions defaults) {
  /**
   * Placeholder payload of a job with {@code payloadFrom}, used until the source job's result is
   * available.
   */
  public static final Content PENDING_PAYLOAD =
      Content.of("application/vnd.grapevine.pending", new byte[0]);

  /**
   * Produces canonical JSON for fingerprints: properties are sorted by name, and nulls are omitted.
   */
  private static final JsonMapper CANONICAL =
      JsonMapper.builder()
          .addModule(new SimpleModule().addSerializer(PeerId.class, ToStringSerializer.instance))
          .changeDefaultVisibility(
              seen ->
                  seen.withFieldVisibility(Visibility.ANY)
                      .withGetterVisibility(Visibility.NONE)
                      .withIsGetterVisibility(Visibility.NONE))
          .changeDefaultPropertyInclusion(
              usual -> usual.withValueInclusion(JsonInclude.Include.NON_NULL))
          .enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
          .build();

  private static final JsonNode DEFAULT_OPTIONS = CANONICAL.valueToTree(JobOptions.DEFAULTS);

  /** Creates a request without custom defaults. */
  public JobRequest(
      WorkType type, Content payload, JobOptions options, String client, @Nullable String key) {
    this(type, payload, options, client, key, JobOptions.DEFAULTS);
  }

  /** Returns a copy with the given options. */
  public JobRequest withOptions(JobOptions other) {
    return new JobRequest(type, payload, other, client, idempotencyKey, defaults);
  }

  /** Whether the request is for a batch: its payload has one item per line. */
  public boolean isBatch() {
    return ListTypes.isBatch(payload.mediaType());
  }

  /** Returns the idempotency key in its stored form, together with the request's fingerprint. */
  public Optional<Key> key() {
    if (options.retryOf() != null) {
      // All clients use the same key for a retry, so each job can be retried only once. The key
      // cannot collide with a
      // client's own key, because those begin with a digit.
      return Optional.of(new Key("retry " + options.retryOf(), payload.fingerprint()));
    }
    return Optional.ofNullable(idempotencyKey)
        // The length prefix prevents collisions between different (client, key) pairs.
        .map(value -> client.length() + " " + client + " " + value)
        .map(own -> new Key(own, fingerprint()));
  }

  /**
   * Hashes everything that the client has specified, to distinguish a repeated request from a
   * different request that reuses the key. Options are hashed by name, and only if they differ from
   * their defaults, so adding an option in a later release does not invalidate stored fingerprints.
   */
  public Digest fingerprint() {
    ObjectNode present =
        CANONICAL.valueToTree(options.toBuilder().trace(null).ownDelivery(null).build());
    present.properties().removeIf(it -> it.getValue().equals(DEFAULT_OPTIONS.get(it.getKey())));
    return Digest.of(
        CANONICAL.writeValueAsBytes(
            List.of(type.name(), payload.mediaType(), payload.fingerprint().hex(), present)));
  }

  /**
   * The idempotency key of a request.
   *
   * @param value the key, prefixed with the client's name so that clients cannot access each
   *     other's jobs
   * @param fingerprint a digest of the rest of the request, used to detect reuse of the key for a
   *     different request
   */
  public record Key(String value, Digest fingerprint) {}
}
