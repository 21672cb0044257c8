package io.grapevine.rest.binding;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ValidationErrors;
import java.util.List;

/**
 * A record that is the body of a request, or a part of one. {@link RequestBinder} checks the types
 * of its members, their constraints of Bean Validation, and then {@link #check}. A member that is
 * null counts as absent, and an unknown one is refused.
 */
@JsonIgnoreProperties(
    ignoreUnknown = true) // The binder reports them together with all other errors.
public interface RequestRecord {
  // The messages that several constraints share.
  String ABOVE_ZERO = "must be a time above zero, such as 500ms, 30s, 5m, 2h, 3d or PT30S";
  String AT_LEAST_ONE = "must be a whole number, at least 1";
  String IN_RANGE = "must be a whole number from {min} to {max}";

  /** Whether an unknown member is accepted, so that a client can send back what it has read. */
  default boolean ignores(String member) {
    return false;
  }

  /**
   * Checks what no annotation on a single member can say. A member of the wrong type is null here,
   * also a required one.
   */
  default void check(Errors errors) {}

  /** The problem for the errors of a whole body. */
  default ProblemException refusal(List<PayloadError> errors) {
    return ValidationErrors.invalidJob("", errors);
  }

  /** Collects the errors of one record. */
  interface Errors {
    /**
     * Reports a wrong value. Only the first error of each value is kept.
     *
     * @param detail a text that continues a sentence about the value, as in "must be a string"
     * @param path the names and indexes that lead from the record to the value
     */
    void add(String detail, Object... path);

    /** Whether a member has been reported. */
    boolean has(String member);

    /** The problem for a record whose raw JSON is malformed. */
    ProblemException malformed(String sentence);
  }
}
