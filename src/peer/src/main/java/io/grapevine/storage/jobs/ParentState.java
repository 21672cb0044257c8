package io.grapevine.storage.jobs;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * How far a {@link Parent} has come. It is stored as JSON in the column {@code state}, so a crash
 * repeats at most one step.
 */
final class ParentState {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .changeDefaultVisibility(
              seen ->
                  seen.withFieldVisibility(JsonAutoDetect.Visibility.ANY)
                      .withIsGetterVisibility(JsonAutoDetect.Visibility.NONE))
          .build();

  boolean isChecked;
  boolean hasLastStep;

  /**
   * Whether a retry takes its list, and the children that have succeeded, from the job that it
   * repeats.
   */
  boolean reusesChildren;

  /** The position in the list of the first entry that is no job yet, in bytes. */
  long offset;

  // These count children, without the last step.
  int listed;
  int made;
  int succeeded;
  int failed;

  /** The highest sequence number that an end has got. */
  int sequence;

  /** The room that the children take in the store, in bytes. */
  long bytes;

  /** The first child that has failed. One that was only cancelled gives way to any other. */
  @Nullable JobId firstFailed;

  boolean hasRealFailure;
  @Nullable JobId lastStep;
  boolean hasLastStepEnded;

  /** Why the parent ends whatever its children do. It then makes no more of them. */
  @Nullable Failure stop;

  /** The place up to which the children have been cancelled. */
  int cancelledUpTo;

  static ParentState of(String json) {
    return JSON.readValue(json, ParentState.class);
  }

  String toJson() {
    return JSON.writeValueAsString(this);
  }

  /** The highest place that has a job. */
  int lastPlace() {
    return made + (lastStep == null ? 0 : 1);
  }

  boolean haveAllEnded() {
    return succeeded + failed == made && (lastStep == null || hasLastStepEnded);
  }
}
