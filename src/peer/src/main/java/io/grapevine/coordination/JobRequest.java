package io.grapevine.coordination;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A client's request for a job.
 *
 * @param client name of the client; quotas and idempotency keys are per client
 * @param idempotencyKey chosen by the client: the same key with the same request gives the same
 *     job; 1 to 255 characters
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
    return withOptions(
        options.toBuilder()
            .maxAttempts((options.maxAttempts() == null ? defaults : options).maxAttempts())
            .backoff((options.backoff() == null ? defaults : options).backoff())
            .attemptTimeout(
                (options.attemptTimeout() == null ? defaults : options).attemptTimeout())
            .build());
  }

  /** Whether the request is for a batch: its payload has one item per line. */
  public boolean isBatch() {
    return ListTypes.isBatch(payload.mediaType());
  }

  /** The idempotency key as the journal knows it, with a digest of the request. */
  public Optional<JobJournal.Key> key() {
    if (options.retryOf() != null) {
      // All clients share this key, so a job is retried only once. It cannot collide with a
      // client's own key, because those begin with a digit.
      return Optional.of(new JobJournal.Key("retry " + options.retryOf(), payload.digest()));
    }
    return Optional.ofNullable(idempotencyKey)
        // The length prefix keeps different pairs of client and key from colliding.
        .map(value -> client.length() + " " + client + " " + value)
        .map(own -> new JobJournal.Key(own, fingerprint()));
  }

  /**
   * Hashes everything that the client has specified, to distinguish a repeated request from a
   * different request that reuses the key.
   */
  public Digest fingerprint() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeUTF(type.name());
      out.writeUTF(payload.mediaType());
      out.write(payload.digest().toBytes());
      out.writeUTF(String.valueOf(options.timeout()));
      out.writeUTF(String.valueOf(options.maxAttempts()));
      out.writeUTF(options.delivery().name());
      out.writeInt(options.labels().size());
      for (Map.Entry<String, String> label : options.labels().entrySet()) {
        out.writeUTF(label.getKey());
        out.writeUTF(label.getValue());
      }
      write(options.requirements().hard(), out);
      write(options.requirements().soft(), out);
      out.writeUTF(String.valueOf(options.policy()));
      out.writeUTF(options.priority().name());
      out.writeUTF(String.valueOf(options.attemptTimeout()));
      out.writeUTF(requireNonNullElse(options.callback(), ""));
      for (Object option :
          Arrays.asList(
              options.runAt(),
              options.delay(),
              options.backoff(),
              options.concurrency(),
              options.after(),
              options.afterAny(),
              options.uniqueKey(),
              options.payloadFrom(),
              options.preferredWorker())) {
        out.writeUTF(String.valueOf(option));
      }
      for (PeerId worker : options.workers()) {
        out.writeUTF(worker.toString());
      }
      for (Client reader : requireNonNullElse(options.readers(), List.<Client>of())) {
        out.writeUTF("reader " + reader);
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException("memory does not fail to be written", impossible);
    }
    return Digest.of(bytes.toByteArray());
  }

  private static void write(List<Requirement> requirements, DataOutputStream out)
      throws IOException {
    out.writeInt(requirements.size());
    for (Requirement requirement : requirements) {
      out.writeUTF(requirement.attribute());
      out.writeUTF(requirement.comparison().name());
      out.writeUTF(requirement.value());
    }
  }
}
