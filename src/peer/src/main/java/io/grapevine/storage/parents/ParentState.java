package io.grapevine.storage.parents;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The state machine of a parent job, which decides what the next {@link ParentStep} does. It
 * accesses neither the store nor a clock. It is persisted as JSON in the column {@code state}, so
 * at most one step is repeated after a crash.
 *
 * <pre>
 * CHECKING -> EXPANDING -> WAITING -> JOINING -> WAITING (for the last step) -> ENDING
 * after a stop: CANCELLING -> WAITING -> ENDING
 * </pre>
 */
final class ParentState {

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .changeDefaultVisibility(
              seen ->
                  seen.withFieldVisibility(JsonAutoDetect.Visibility.ANY)
                      .withIsGetterVisibility(JsonAutoDetect.Visibility.NONE))
          .build();

  /** The next step. A phase with nothing to do is skipped. */
  enum Phase {
    /** The parent validates its entire list of children, and may reject it. */
    CHECKING,
    /** The parent creates a child job for each list entry. */
    EXPANDING,
    /** The parent was stopped, and cancels its children. */
    CANCELLING,
    /** The parent waits for its unfinished children. */
    WAITING,
    /**
     * All children have succeeded. Their joined results become the last step's payload, or else the
     * parent's result.
     */
    JOINING,
    /** The parent finishes with its stop reason, a child's failure, or its last step's result. */
    ENDING
  }

  /** Maximum number of distinct combinations of work type and code version that are counted. */
  private static final int MAX_VERSIONS = 32;

  private record FailedChild(JobId job, JobStatus outcome) {}

  private Phase phase = Phase.CHECKING;
  private @Nullable ListSummary summary;
  private long offset;

  // These counters exclude the last step.
  private int made;
  private int succeeded;
  private int failed;

  /** The number of children, including the last step, whose completion has not been counted yet. */
  private int open;

  /** The number of finished children that leave nothing to fetch. */
  private int blank;

  private boolean isLastStepBlank;
  private long bytes;
  private int cancelledUpTo;
  private @Nullable JobId lastStep;
  private @Nullable FailedChild firstFailed;
  private @Nullable Failure stop;

  @SuppressWarnings("FieldCanBeFinal") // Jackson sets it
  private Map<String, Map<String, Integer>> codeVersions = new TreeMap<>();

  static ParentState of(String json) {
    return JSON.readValue(json, ParentState.class);
  }

  String toJson() {
    return JSON.writeValueAsString(this);
  }

  // State transitions

  void checked(ListSummary found) {
    summary = found;
    enter(Phase.EXPANDING);
  }

  /**
   * Records that jobs were created for the given number of additional list entries.
   *
   * @param nextOffset the position of the next entry in the list, in bytes
   */
  void expanded(int children, long nextOffset) {
    made += children;
    open += children;
    offset = nextOffset;
    enter(Phase.EXPANDING);
  }

  void childrenCancelled(int upToPlace) {
    cancelledUpTo = upToPlace;
    enter(Phase.CANCELLING);
  }

  void lastStepMade(JobId job) {
    lastStep = job;
    open++;
    enter(Phase.WAITING);
  }

  /**
   * Records that a child or the last step has finished.
   *
   * @param size the number of bytes that the job occupies in the store
   * @param isBlank whether the job leaves its owner nothing to fetch
   * @return the child's position in the order of completion, from 1, or -1 for the last step
   */
  int ended(JobId job, JobStatus outcome, long size, boolean isBlank) {
    boolean isSuccess = outcome == JobStatus.SUCCEEDED;
    if (!isSuccess
        && (firstFailed == null
            || (firstFailed.outcome() == JobStatus.CANCELLED && outcome != JobStatus.CANCELLED))) {
      firstFailed = new FailedChild(job, outcome);
    }
    bytes += size;
    open--;
    enter(phase);
    if (job.equals(lastStep)) {
      isLastStepBlank = isBlank;
      return -1;
    }
    blank += isBlank ? 1 : 0;
    succeeded += isSuccess ? 1 : 0;
    failed += isSuccess ? 0 : 1;
    return succeeded + failed;
  }

  /** Records the code version that a finished child ran with. */
  void ranWith(String type, String version) {
    if (codeVersions.getOrDefault(type, Map.of()).containsKey(version)
        || codeVersions.values().stream().mapToInt(Map::size).sum() < MAX_VERSIONS) {
      codeVersions.computeIfAbsent(type, _ -> new TreeMap<>()).merge(version, 1, Integer::sum);
    }
  }

  /**
   * Stops the parent because it was cancelled, timed out or ran out of disk space. Only the first
   * reason is recorded.
   */
  void askedToStop(Failure reason) {
    if (stop == null) {
      aborted(reason);
    }
  }

  /**
   * Stops the parent because its list was rejected or its data is corrupt. This overrides any
   * earlier stop reason.
   */
  void aborted(Failure reason) {
    stop = reason;
    enter(Phase.CANCELLING);
  }

  private void enter(Phase next) {
    phase = next;
    Phase following =
        switch (next) {
          case EXPANDING -> made < listed() ? next : Phase.WAITING;
          case CANCELLING -> cancelledUpTo < lastPlace() ? next : Phase.WAITING;
          case WAITING -> open > 0 ? next : Phase.JOINING;
          case JOINING ->
              stop == null && firstFailed == null && lastStep == null ? next : Phase.ENDING;
          case CHECKING, ENDING -> next;
        };
    if (following != next) {
      enter(following);
    }
  }

  // Decisions

  Phase phase() {
    return phase;
  }

  /**
   * Returns when the next step is due unless a child finishes earlier, or null to wait only for the
   * children.
   */
  @Nullable Instant wakeAt(Instant now, Instant timeout) {
    if (phase != Phase.WAITING) {
      return now;
    }
    return stop == null ? timeout : null;
  }

  /**
   * Returns whether the parent retains its list for a retry if it finishes now. An invalid or
   * corrupt list is not retained.
   */
  boolean keepsList() {
    return summary != null
        && (stop == null ? firstFailed != null : stop.code() != FailureCode.INTERNAL);
  }

  /** Returns whether the parent was stopped because its list was refused or its data is corrupt. */
  boolean isListFaulty() {
    return stop != null
        && (stop.code() == FailureCode.INTERNAL
            || (summary == null && stop.code() == FailureCode.WORK_FAILED));
  }

  /**
   * Returns whether the parent leaves its owner nothing to fetch if it ends with this outcome. A
   * success has the results of its last step or else of its children, and a cancelled parent keeps
   * the results that it already has.
   */
  boolean isBlankAs(JobStatus outcome) {
    boolean areChildrenBlank = blank == succeeded + failed;
    return switch (outcome) {
      case SUCCEEDED -> lastStep == null ? areChildrenBlank : isLastStepBlank;
      case CANCELLED -> areChildrenBlank && (lastStep == null || isLastStepBlank);
      default -> false;
    };
  }

  // Accessors

  /** Returns the list's summary, or null until the list has been validated. */
  @Nullable ListSummary summary() {
    return summary;
  }

  int listed() {
    return summary == null ? 0 : summary.children();
  }

  int made() {
    return made;
  }

  /** Returns the byte offset of the first list entry that has no job yet. */
  long offset() {
    return offset;
  }

  /** Returns the 1-based position of the last child created so far, including the last step. */
  int lastPlace() {
    return made + (lastStep == null ? 0 : 1);
  }

  int cancelledUpTo() {
    return cancelledUpTo;
  }

  /** Returns the number of bytes that the children occupy in the store. */
  long bytes() {
    return bytes;
  }

  @Nullable JobId lastStep() {
    return lastStep;
  }

  /**
   * Returns the first failed child. A cancelled child is returned only if no child has failed for
   * another reason.
   */
  @Nullable JobId firstFailed() {
    return firstFailed == null ? null : firstFailed.job();
  }

  /**
   * Returns the reason why the parent was stopped, or null. A stopped parent creates no more
   * children, and fails regardless of their outcomes.
   */
  @Nullable Failure stop() {
    return stop;
  }

  JobTrees.Counts counts(int running) {
    return new JobTrees.Counts(
        listed(),
        lastStep == null ? running : 0,
        succeeded,
        failed,
        lastStep,
        firstFailed(),
        codeVersions);
  }
}
