package io.grapevine.storage.parents;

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
 * The result of validating a list of children.
 *
 * @param children the number of children, without the last step
 * @param bytes the size in bytes of the list or of its payloads, whichever is larger. A batch's
 *     shared fields count once per item. Each file counts once, and not at all if it is also in the
 *     parent's payload.
 */
record ListSummary(int children, boolean hasLastStep, long bytes) {

  /** Signals that the list is invalid or too large, which fails its parent permanently. */
  static final class RefusedException extends RuntimeException {
    RefusedException(String detail) {
      super(detail);
    }
  }

  /**
   * Validates a list of children. Stops reading once there are more than {@link JobTrees#MAX_JOBS}.
   *
   * @throws RefusedException at the first invalid entry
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
                ? Optional.of("is a last step, but is not the final entry of the list")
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
    if (child.resultsIn() == null) {
      if (child.isLast() && !JoinedResults.isNull(child.payload())) {
        return Optional.of(
            "is a last step whose payload the results would replace; make the payload null, or make"
                + " it an object and name the member for the results (resultsIn)");
      }
    } else if (!child.isLast() || !JoinedResults.areArguments(child.payload())) {
      return Optional.of(
          "names a member for the results (resultsIn), so it must be a last step whose payload is"
              + " an object");
    } else if (JoinedResults.wouldReplace(child.payload(), child.resultsIn())) {
      return Optional.of(
          "has a value in the field that receives the results; omit that field or set it to null");
    }
    return policy.refusal(parent, child);
  }

  private static RefusedException refused(int place, String reason) {
    return new RefusedException("entry %s %s".formatted(place, reason));
  }
}
