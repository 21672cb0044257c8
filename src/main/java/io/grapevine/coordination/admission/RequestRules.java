package io.grapevine.coordination.admission;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.crawl.CrawlLimits;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Preferences;
import io.grapevine.job.Requirement;
import io.grapevine.job.Requirements;
import io.grapevine.job.ShareFormat;
import io.grapevine.libp2p.peer.PeerId;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The limits and defaults of requests. */
public final class RequestRules {

  /** Most bytes of all items of a batch. */
  static final int BATCH_SIZE_MAX = 32 << 20;

  private final CoordinationConfig config;

  public RequestRules(CoordinationConfig config) {
    this.config = config;
  }

  /** The first value that is out of range; empty if there is none. */
  public Optional<Submission.OutOfRange> check(JobRequest request) {
    Duration timeout = request.timeout();
    if (timeout != null && !(timeout.isPositive() && timeout.compareTo(config.maxTimeout()) <= 0)) {
      return outOfRange(
          "timeout",
          "must be more than PT0S and at most %s, the grapevine.jobs.max-timeout of this peer"
              .formatted(config.maxTimeout()));
    }
    Integer attempts = request.maxAttempts();
    if (attempts != null && (attempts < 1 || attempts > config.maxAttempts())) {
      return outOfRange("maxAttempts", "must be between 1 and " + config.maxAttempts());
    }
    int sizeMax = isBatch(request) ? BATCH_SIZE_MAX : config.payloadSizeMax();
    if (request.payload().size() > sizeMax) {
      return outOfRange(
          isBatch(request) ? "items" : "payload", "must have at most " + sizeMax + " bytes");
    }
    Duration attemptTimeout = request.preferences().attemptTimeout();
    if (attemptTimeout != null && attemptTimeout.compareTo(config.maxTimeout()) > 0) {
      return outOfRange("attemptTimeout", "must be at most " + config.maxTimeout());
    }
    return Optional.empty();
  }

  /** Whether the request is for a batch or a crawl: its payload has one item per line. */
  public static boolean isBatch(JobRequest request) {
    return request.payload().mediaType().equals(ShareFormat.ITEMS_MEDIA_TYPE)
        || CrawlLimits.isCrawl(request.payload());
  }

  /**
   * The hard requirements that follow from a payload, as far as there is room for them. The client
   * can require another value of an attribute itself.
   */
  static List<Requirement> implied(WorkCatalog catalog, JobRequest request, Content payload) {
    Requirements own = request.preferences().requirements();
    return catalog.requirements(request.type(), payload).hard().stream()
        .filter(
            implied ->
                own.hard().stream().noneMatch(one -> one.attribute().equals(implied.attribute())))
        .limit(Requirements.COUNT_MAX - own.hard().size() - own.soft().size())
        .toList();
  }

  /** The job for a valid request. */
  public JobSpec spec(JobRequest request, JobId id) {
    Duration timeout = request.timeout();
    Integer attempts = request.maxAttempts();
    return new JobSpec(
        id,
        request.type(),
        request.payload(),
        timeout == null ? defaultTimeout(request) : timeout,
        request.labels(),
        attempts == null ? config.defaultAttempts() : attempts,
        request.delivery(),
        request.preferences(),
        isBatch(request) ? id : null,
        request.client());
  }

  /** A batch has the longest timeout, because its duration is unknown. */
  private Duration defaultTimeout(JobRequest request) {
    return isBatch(request) ? config.maxTimeout() : config.defaultTimeout();
  }

  /** The idempotency key of a request, with a digest of the request. */
  public static Optional<JobJournal.Key> key(JobRequest request) {
    String client = request.client();
    return Optional.ofNullable(request.idempotencyKey())
        // The length keeps two pairs of client and key from becoming one text.
        .map(value -> "%d %s %s".formatted(client.length(), client, value))
        .map(own -> new JobJournal.Key(own, fingerprint(request)));
  }

  private static Optional<Submission.OutOfRange> outOfRange(String field, String detail) {
    return Optional.of(new Submission.OutOfRange(field, detail));
  }

  private static Digest fingerprint(JobRequest request) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeUTF(request.type().name());
      out.writeUTF(request.payload().mediaType());
      out.write(request.payload().digest().toBytes());
      out.writeUTF(String.valueOf(request.timeout()));
      out.writeUTF(String.valueOf(request.maxAttempts()));
      out.writeUTF(request.delivery().name());
      out.writeInt(request.labels().size());
      for (Map.Entry<String, String> label : request.labels().entrySet()) {
        out.writeUTF(label.getKey());
        out.writeUTF(label.getValue());
      }
      write(request.preferences(), out);
    } catch (IOException impossible) {
      throw new UncheckedIOException("memory does not fail to be written", impossible);
    }
    return Digest.of(bytes.toByteArray());
  }

  private static void write(Preferences preferences, DataOutputStream out) throws IOException {
    write(preferences.requirements().hard(), out);
    write(preferences.requirements().soft(), out);
    out.writeUTF(String.valueOf(preferences.policy()));
    out.writeUTF(preferences.priority().name());
    out.writeUTF(String.valueOf(preferences.attemptTimeout()));
    out.writeBoolean(preferences.hedged());
    for (PeerId worker : preferences.workers()) {
      out.writeUTF(worker.toString());
    }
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
