package io.grapevine.coordination;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.OptionRules;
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
 * @param idempotencyKey a key chosen by the client: the same key with the same request gives the
 *     same job; 1 to 255 characters
 * @param defaults the attempts, backoff and attempt timeout to use where the options have none.
 *     They are not part of the idempotency fingerprint
 */
public record JobRequest(
    WorkType type,
    Content payload,
    JobOptions options,
    String client,
    @Nullable String idempotencyKey,
    JobOptions defaults) {
  /** Stands for the payload of a job with {@code payloadFrom} until that result exists. */
  public static final Content PENDING_PAYLOAD =
      Content.of("application/vnd.grapevine.pending", new byte[0]);

  /**
   * Writes the components of records in the order of their names, and leaves out those that are
   * null.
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

  /** A request without defaults of its own. */
  public JobRequest(
      WorkType type, Content payload, JobOptions options, String client, @Nullable String key) {
    this(type, payload, options, client, key, JobOptions.DEFAULTS);
  }

  /** The same request with other options. */
  public JobRequest withOptions(JobOptions other) {
    return new JobRequest(type, payload, other, client, idempotencyKey, defaults);
  }

  /** The same request with its defaults among its options. */
  public JobRequest completed() {
    return withOptions(OptionRules.withDefaults(options, defaults));
  }

  /** Whether the request is for a batch: its payload has one item per line. */
  public boolean isBatch() {
    return ListTypes.isBatch(payload.mediaType());
  }

  /** The idempotency key as the store knows it, with a digest of the request. */
  public Optional<Key> key() {
    if (options.retryOf() != null) {
      // All clients share this key, so a job is retried only once. It cannot collide with a
      // client's own key, because those begin with a digit.
      return Optional.of(new Key("retry " + options.retryOf(), payload.fingerprint()));
    }
    return Optional.ofNullable(idempotencyKey)
        // The length prefix keeps different pairs of client and key from colliding.
        .map(value -> client.length() + " " + client + " " + value)
        .map(own -> new Key(own, fingerprint()));
  }

  /**
   * Hashes everything that the client has specified, to distinguish a repeated request from a
   * different request that reuses the key. Options count by their names, and only if they differ
   * from their defaults, so a release that adds one keeps the stored fingerprints valid.
   */
  public Digest fingerprint() {
    ObjectNode present = CANONICAL.valueToTree(options.toBuilder().trace(null).build());
    present.properties().removeIf(it -> it.getValue().equals(DEFAULT_OPTIONS.get(it.getKey())));
    return Digest.of(
        CANONICAL.writeValueAsBytes(
            List.of(type.name(), payload.mediaType(), payload.fingerprint().hex(), present)));
  }

  /**
   * The idempotency key of a request.
   *
   * @param value the client and its key, so that another client cannot get the job
   * @param fingerprint the digest of everything else in the request, which differs if another
   *     request has the same key
   */
  public record Key(String value, Digest fingerprint) {}
}
