package io.grapevine.storage.jobs;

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
 * How far a {@link ParentStep} has come, and what it does next. It makes all decisions of a parent,
 * and knows neither the store nor a clock. It is stored as JSON in the column {@code state}, so a
 * crash repeats at most one step.
 *
 * <pre>
 * CHECKING -> EXPANDING -> WAITING -> JOINING -> WAITING (for the last step) -> ENDING
 * after a stop: INHERITING (only a retry) -> CANCELLING -> WAITING -> ENDING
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
    /** It reads the whole list, which may be refused. */
    CHECKING,
    /** It turns the entries of the list into jobs. */
    EXPANDING,
    /**
     * A retry that was stopped adopts the remaining children of the job that it repeats, as they
     * are. The next retry would otherwise run those again that have succeeded.
     */
    INHERITING,
    /** It passes its stop on to the children. */
    CANCELLING,
    /** Some children have not ended. */
    WAITING,
    /** All children have succeeded. Their results go to the last step, or end the parent. */
    JOINING,
    /** It ends with its stop, with the failure of a child, or with the result of its last step. */
    ENDING
  }

  /** So many pairs of a type and a version of the code are counted. */
  private static final int MAX_VERSIONS = 32;

  private record FailedChild(JobId job, JobStatus outcome) {}

  private Phase phase = Phase.CHECKING;
  private @Nullable ListSummary summary;
  private long offset;

  // These count children, without the last step.
  private int made;
  private int succeeded;
  private int failed;

  /** The jobs whose end has not been counted, which includes the last step. */
  private int open;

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

  // What has happened

  void checked(ListSummary found) {
    summary = found;
    enter(Phase.EXPANDING);
  }

  /**
   * So many further entries have a job.
   *
   * @param nextOffset the position of the next entry in the list, in bytes
   */
  void expanded(int children, long nextOffset) {
    made += children;
    open += children;
    offset = nextOffset;
    enter(Phase.EXPANDING);
  }

  /** So many further children were adopted. Zero means that none is left to adopt. */
  void inherited(int children) {
    made += children;
    open += children;
    enter(children == 0 ? Phase.CANCELLING : Phase.INHERITING);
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
   * Counts the end of a child or of the last step.
   *
   * @param size the room that it takes in the store, in bytes
   * @return the child's position in the order of completion, from 1, or -1 for the last step
   */
  int ended(JobId job, JobStatus outcome, long size) {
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
      return -1;
    }
    succeeded += isSuccess ? 1 : 0;
    failed += isSuccess ? 0 : 1;
    return succeeded + failed;
  }

  /** Counts the version of the code with which a child has ended. */
  void ranWith(String type, String version) {
    if (codeVersions.getOrDefault(type, Map.of()).containsKey(version)
        || codeVersions.values().stream().mapToInt(Map::size).sum() < MAX_VERSIONS) {
      codeVersions.computeIfAbsent(type, _ -> new TreeMap<>()).merge(version, 1, Integer::sum);
    }
  }

  /**
   * The parent was cancelled, or its timeout has passed. The first such reason counts. A retry
   * ignores it until it has checked its list, which the next retry needs.
   *
   * @param isRetry whether it has its list from a job that it repeats
   * @param isBlocked whether its latest step has failed. It then does not wait for that check.
   */
  void askedToStop(Failure reason, boolean isRetry, boolean isBlocked) {
    if (stop == null && (phase != Phase.CHECKING || !isRetry || isBlocked)) {
      stop = reason;
      enter(isRetry ? Phase.INHERITING : Phase.CANCELLING);
    }
  }

  /** Its list was refused, or its data is damaged. This replaces an earlier reason to stop. */
  void aborted(Failure reason) {
    stop = reason;
    enter(Phase.CANCELLING);
  }

  private void enter(Phase next) {
    phase = next;
    Phase following =
        switch (next) {
          case EXPANDING -> made < listed() ? next : Phase.WAITING;
          case INHERITING -> made < listed() ? next : Phase.CANCELLING;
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

  /** When the next step is due if no child ends before; null for never. */
  @Nullable Instant wakeAt(Instant now, Instant timeout) {
    if (phase != Phase.WAITING) {
      return now;
    }
    return stop == null ? timeout : null;
  }

  /** Whether a retry adopts an earlier child that has ended so, in place of running it again. */
  boolean adopts(JobStatus earlier) {
    return earlier == JobStatus.SUCCEEDED || phase == Phase.INHERITING;
  }

  /** Whether a parent that ends now keeps its list for a retry. A bad list is not kept. */
  boolean keepsList() {
    return summary != null
        && (stop == null ? firstFailed != null : stop.code() != FailureCode.INTERNAL);
  }

  // What the steps and the clients read

  /** Absent until the list has been accepted. */
  @Nullable ListSummary summary() {
    return summary;
  }

  int listed() {
    return summary == null ? 0 : summary.children();
  }

  int made() {
    return made;
  }

  /** The position in the list of the first entry that is no job yet, in bytes. */
  long offset() {
    return offset;
  }

  /** The highest place that has a job. */
  int lastPlace() {
    return made + (lastStep == null ? 0 : 1);
  }

  int cancelledUpTo() {
    return cancelledUpTo;
  }

  /** The room that the children take in the store, in bytes. */
  long bytes() {
    return bytes;
  }

  @Nullable JobId lastStep() {
    return lastStep;
  }

  /** The first child that has failed. One that was only cancelled gives way to any other. */
  @Nullable JobId firstFailed() {
    return firstFailed == null ? null : firstFailed.job();
  }

  /** Why the parent ends whatever its children do. It then makes no more of them. */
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
