package io.grapevine.storage.backend;

import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.files.SqlJobFiles.Role;
import io.grapevine.storage.maintenance.FileState;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The rules for stored files, for {@link FileRetentionModelTest}. Unlike the store, it works out
 * every state from scratch. Its trees have one level of children.
 */
final class FileModel {
  final List<Node> jobs = new ArrayList<>();
  final List<Use> uses = new ArrayList<>();
  final Map<ClientFile, Instant> uploads = new HashMap<>();
  private final InstantSource clock;

  /** A job, which is either a root or a child. */
  static final class Node {
    final JobSpec spec;
    final List<Node> children = new ArrayList<>();
    Node root = this;
    @Nullable Node retry;

    /** The dead tree whose children this retry has yet to take over. */
    @Nullable Node inheritsFrom;

    @Nullable Instant endedAt;
    boolean hasSucceeded;
    final Set<Digest> downloads = new HashSet<>();
    boolean isReleased;
    boolean hasLostFile;

    Node(JobSpec spec) {
      this.spec = spec;
    }

    boolean isOver() {
      return endedAt != null;
    }

    Node latest() {
      return retry == null ? this : retry.latest();
    }

    @Override
    public String toString() {
      return spec.id().toString();
    }
  }

  record ClientFile(String client, Digest digest) {}

  record Use(Node job, Role role, Blob blob, Instant since) {
    ClientFile file() {
      return new ClientFile(job.spec.client(), blob.digest());
    }
  }

  FileModel(InstantSource clock) {
    this.clock = clock;
  }

  Node add(JobSpec spec) {
    Node job = new Node(spec);
    jobs.add(job);
    spec.payload().blobs().forEach(it -> use(job, Role.PAYLOAD, it));
    return job;
  }

  void use(Node job, Role role, Blob blob) {
    uses.add(new Use(job, role, blob, clock.instant()));
  }

  List<Blob> blobs(Node job, Role role) {
    return uses.stream().filter(it -> it.job == job && it.role == role).map(Use::blob).toList();
  }

  /** Ends a job, and its tree too if it was the last child. */
  void end(Node job, boolean isSuccess) {
    job.endedAt = clock.instant();
    job.hasSucceeded = isSuccess;
    if (isSuccess) {
      job.children.forEach(
          child -> blobs(child, Role.RESULT).forEach(it -> use(job, Role.RESULT, it)));
    }
    if (job.root != job && job.root.children.stream().allMatch(Node::isOver)) {
      end(job.root, job.root.children.stream().allMatch(it -> it.hasSucceeded));
    }
  }

  /** Deletes the series that ends with the given job, and returns its members. */
  List<Node> delete(Node latest) {
    List<Node> series = jobs.stream().filter(it -> it.latest() == latest).toList();
    jobs.removeIf(it -> series.contains(it.root));
    uses.removeIf(it -> series.contains(it.job.root));
    return series;
  }

  /** A download counts only if the owner reads a result. */
  void download(Use use, String client) {
    if (client.equals(use.job.spec.client())
        && blobs(use.job, Role.RESULT).stream()
            .map(Blob::digest)
            .anyMatch(use.blob.digest()::equals)) {
      use.job.root.latest().downloads.add(use.blob.digest());
    }
  }

  /** Drops the uploads and the files of children that have served their purpose. */
  void dropSpent() {
    uploads.values().removeIf(it -> !isRecent(it));
    for (Use use : uses) {
      uploads.computeIfPresent(use.file(), (_, at) -> at.isAfter(use.since) ? at : null);
    }
    uses.removeIf(
        it ->
            it.job.root != it.job && (it.role == Role.PAYLOAD ? it.job : it.job.root).hasSucceeded);
  }

  FileState state(Use use) {
    Node latest = use.job.root.latest();
    boolean isOwnPayload = use.job == use.job.root && use.role == Role.PAYLOAD;
    if (!latest.isOver()) {
      return FileState.NEEDED;
    } else if (isOwnPayload && latest.hasSucceeded) {
      return FileState.SPENT_PAYLOAD;
    } else if (latest.isReleased) {
      return FileState.RELEASED;
    } else if (isRecent(latest.endedAt)
        && (use.role == Role.RESULT
            ? !latest.downloads.contains(use.blob.digest())
            : !latest.hasSucceeded)) {
      return FileState.PROTECTED;
    }
    return isOwnPayload ? FileState.DEAD_PAYLOAD : FileState.RESULT;
  }

  /** The highest state that each client has for each of its files. */
  Map<ClientFile, FileState> files() {
    Map<ClientFile, FileState> files = new HashMap<>();
    uploads.keySet().forEach(it -> files.put(it, FileState.NEEDED));
    uses.forEach(
        it -> files.merge(it.file(), state(it), BinaryOperator.maxBy(Comparator.naturalOrder())));
    return files;
  }

  private boolean isRecent(@Nullable Instant time) {
    return time != null && time.plus(Duration.ofHours(1)).isAfter(clock.instant());
  }
}
