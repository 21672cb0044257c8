package io.grapevine.coordination.store;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Objects;
import java.util.Optional;

/**
 * The job at the bottom of a tree whose failure has failed the tree. It is looked up when a client
 * asks, because an outcome is gossiped, and so must not name files.
 *
 * @param name a description of the job's place in the tree, such as "child 4 (scene-3.txt) of child
 *     2"
 */
public record FailedPart(Job job, String name) {
  /**
   * Empty unless the job has failed because of a child that is still stored. Waits for the store.
   */
  public static Optional<FailedPart> of(Job parent, JobReader store) {
    if (!parent.isParent() || parent.status() != JobStatus.FAILED) {
      return Optional.empty();
    }
    JobTrees.Counts children = store.trees().counts(parent.id());
    return Optional.ofNullable(children.firstFailed())
        .flatMap(store::find)
        .map(
            child -> {
              String name =
                  child.id().equals(children.lastStep())
                      ? "the last step"
                      : store
                          .trees()
                          .partOf(child.spec())
                          .map(FailedPart::nameOf)
                          .orElse("a child");
              return of(child, store)
                  .map(inner -> new FailedPart(inner.job(), inner.name() + " of " + name))
                  .orElse(new FailedPart(child, name));
            });
  }

  private static String nameOf(JobTrees.Part part) {
    return "child "
        + part.number()
        + (part.files().isEmpty() ? "" : " (" + String.join(", ", part.files()) + ")");
  }

  private static String nameOf(PeerId worker, PeerNames names) {
    return names.lookUp(worker).orElseGet(() -> names.label(worker));
  }

  /**
   * Says which part it is, and where it ran last. The first other worker that has failed it is
   * named too, because that one may have used up the attempts.
   */
  public String describe(PeerNames names) {
    PeerId worker = job.worker();
    String earlier =
        job.attempts().stream()
            .filter(it -> it.end() == AttemptEnd.WORK_FAILED)
            .map(Job.Attempt::worker)
            .filter(other -> !Objects.equals(other, worker))
            .findFirst()
            .map(other -> " Before that, it failed on %s.".formatted(nameOf(other, names)))
            .orElse("");
    return "The part that failed is %s, a job of the type %s%s.%s"
        .formatted(
            name, job.spec().type(), worker == null ? "" : " on " + nameOf(worker, names), earlier);
  }

  /** The latest stack trace from the worker on which the part ran last. */
  public Optional<String> stackTrace() {
    return job.attempts().reversed().stream()
        .filter(attempt -> Objects.equals(attempt.worker(), job.worker()))
        .map(Job.Attempt::stackTrace)
        .filter(Objects::nonNull)
        .findFirst();
  }
}
