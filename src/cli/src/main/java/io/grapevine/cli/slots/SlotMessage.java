package io.grapevine.cli.slots;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The head of a message between the worker and a slot, as {@code docs/develop/slots.md} describes
 * it. Paths are URIs (RFC 8089), so the two sides need not have the same locale.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "is")
@JsonSubTypes({
  @JsonSubTypes.Type(value = SlotMessage.Load.class, name = "load"),
  @JsonSubTypes.Type(value = SlotMessage.Job.class, name = "job"),
  @JsonSubTypes.Type(value = SlotMessage.Cancel.class, name = "cancel"),
  @JsonSubTypes.Type(value = SlotMessage.Ready.class, name = "ready"),
  @JsonSubTypes.Type(value = SlotMessage.NotLoaded.class, name = "not-loaded"),
  @JsonSubTypes.Type(value = SlotMessage.Log.class, name = "log"),
  @JsonSubTypes.Type(value = SlotMessage.Progress.class, name = "progress"),
  @JsonSubTypes.Type(value = SlotMessage.Cancelling.class, name = "cancelling"),
  @JsonSubTypes.Type(value = SlotMessage.Spoiled.class, name = "spoiled"),
  @JsonSubTypes.Type(value = SlotMessage.Lingering.class, name = "lingering"),
  @JsonSubTypes.Type(value = SlotMessage.Result.class, name = "result"),
  @JsonSubTypes.Type(value = SlotMessage.Failure.class, name = "failure")
})
sealed interface SlotMessage {
  /**
   * Its body is that of the first slot's {@link Ready}, and is empty for that slot.
   *
   * @param marker what the slot writes to its output after the load and after each call
   * @param needsGroup whether the slot has to start a process group itself
   */
  record Load(
      List<String> modules, List<String> only, String marker, int maxBody, boolean needsGroup)
      implements SlotMessage {}

  /**
   * One attempt, whose body is its payload.
   *
   * @param id the number by which other messages refer to this attempt
   * @param folder the attempt's folder, which exists only if the payload has files
   * @param more whether another job of the same call follows
   */
  record Job(
      long id,
      String task,
      String job,
      int attempt,
      String traceparent,
      URI folder,
      Value payload,
      boolean more)
      implements SlotMessage {}

  record Cancel(long id) implements SlotMessage {}

  /** Its body lets further slots load the same code, even if the files have changed. */
  record Ready(List<TaskDescription> tasks, String version) implements SlotMessage {}

  /**
   * The tasks could not be imported.
   *
   * @param lacksLibrary whether another interpreter might help
   */
  record NotLoaded(String error, boolean lacksLibrary) implements SlotMessage {}

  record Log(long id, String text) implements SlotMessage {}

  record Progress(long id, int percent, String message) implements SlotMessage {}

  /** The cancellation has reached the job, so no other job keeps it from ending. */
  record Cancelling(long id) implements SlotMessage {}

  /** The process may be damaged, so it should get no further job. */
  record Spoiled() implements SlotMessage {}

  /**
   * The call that is about to be answered leaves work behind, which may run during the next one.
   */
  record Lingering() implements SlotMessage {}

  record Result(long id, Value value) implements SlotMessage {}

  record Failure(long id, Cause cause, String error, String trace) implements SlotMessage {}

  /**
   * A payload or a result. Its bytes are the message's body.
   *
   * @param body the file that has those bytes instead, if they are too many; otherwise null
   */
  record Value(String mediaType, List<File> files, @Nullable URI body) {}

  /**
   * A file of a payload or a result.
   *
   * @param place the JSON pointer of the file within its value
   * @param mediaType empty in a result, if it should follow from the name
   */
  record File(String place, String name, String mediaType, URI path) {}

  enum Cause {
    /** The task has thrown, which may have left threads or broken connections behind. */
    @JsonProperty("exception")
    EXCEPTION,
    /** The task has returned an error for one job of a call. */
    @JsonProperty("returned-error")
    RETURNED_ERROR,
    @JsonProperty("bad-input")
    BAD_INPUT,
    @JsonProperty("mismatch")
    MISMATCH,
    @JsonProperty("bad-result")
    BAD_RESULT,
    @JsonProperty("not-started")
    NOT_STARTED
  }
}
