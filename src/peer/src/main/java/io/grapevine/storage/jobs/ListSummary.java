package io.grapevine.storage.jobs;

import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.JoinedResults;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.Job;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the check of a list of children has found.
 *
 * @param children the number of children, without the last step
 * @param bytes the size in bytes of the list or of its payloads, whichever is more. The common
 *     members of a batch are copied into each item. A file counts once, and not at all if the
 *     parent's payload has it.
 */
record ListSummary(int children, boolean hasLastStep, long bytes) {

  /** The list is invalid or too large, so its parent fails for good. */
  static final class RefusedException extends RuntimeException {
    RefusedException(String detail) {
      super(detail);
    }
  }

  /**
   * Reads a list, and stops once it has more than {@link JobTrees#MAX_JOBS} children.
   *
   * @throws RefusedException at the first wrong entry
   */
  static ListSummary check(Content list, Job parent, ChildPolicy policy) throws IOException {
    ChildList entries = new ChildList(list, parent.spec().type(), 0);
    int children = 0;
    boolean hasLastStep = false;
    long payloads = 0;
    try {
      for (Child child; children <= JobTrees.MAX_JOBS && (child = entries.next()) != null; ) {
        Optional<String> refusal =
            hasLastStep
                ? Optional.of("is a last step, but others follow it")
                : refusal(parent, child, policy);
        if (refusal.isPresent()) {
          throw refused(children + 1, refusal.get());
        }
        hasLastStep = child.isLast();
        children += hasLastStep ? 0 : 1;
        payloads +=
            child.payload().body().size()
                + FileFolder.MIN_FILE_BYTES * child.payload().files().stream().count();
      }
    } catch (ChildList.MalformedListException malformed) {
      throw refused(children + 1, String.valueOf(malformed.getMessage()));
    }
    return new ListSummary(
        children,
        hasLastStep,
        Math.max(list.bytes().size(), payloads) + newBytes(list, parent.spec().payload()));
  }

  private static long newBytes(Content list, Content payload) {
    Set<Digest> known =
        payload.blobs().map(Blob::digest).collect(Collectors.toCollection(HashSet::new));
    return list.files().stream()
        .map(FileEntry::blob)
        .filter(it -> known.add(it.digest()))
        .mapToLong(Blob::size)
        .sum();
  }

  private static Optional<String> refusal(Job parent, Child child, ChildPolicy policy)
      throws IOException {
    boolean needsResultsIn = child.isLast() && JoinedResults.areArguments(child.payload());
    if (needsResultsIn
        && child.resultsIn() != null
        && JoinedResults.wouldReplace(child.payload(), child.resultsIn())) {
      return Optional.of(
          "has a value in the member that gets the results; leave it out, or make it null");
    }
    return needsResultsIn == (child.resultsIn() != null)
        ? policy.refusal(parent, child)
        : Optional.of(
            "needs resultsIn exactly if it is a last step whose payload is an object of further"
                + " arguments");
  }

  private static RefusedException refused(int place, String reason) {
    return new RefusedException("entry %s %s".formatted(place, reason));
  }
}
