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
 * The descendant job whose failure caused its tree to fail. It is looked up on demand and not
 * included in the outcome, because outcomes are gossiped and must not reveal file names.
 *
 * @param name a description of the job's place in the tree, such as "child 4 (scene-3.txt) of child
 *     2"
 */
public record FailedPart(Job job, String name) {
  /**
   * Finds the descendant that caused the job to fail. Returns empty unless the job failed because
   * of a child that is still stored. Blocks on the store.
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
   * Describes the failed job and the worker that ran it last. If the job also failed on other
   * workers, the first of them is mentioned too, because that worker may have used up the attempts.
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
    return "The part that failed is %s, a job of type %s%s.%s"
        .formatted(
            name, job.spec().type(), worker == null ? "" : " on " + nameOf(worker, names), earlier);
  }

  /** The latest stack trace from the worker that last ran the failed job. */
  public Optional<String> stackTrace() {
    return job.attempts().reversed().stream()
        .filter(attempt -> Objects.equals(attempt.worker(), job.worker()))
        .map(Job.Attempt::stackTrace)
        .filter(Objects::nonNull)
        .findFirst();
  }
}
