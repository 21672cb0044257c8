package io.grapevine.rest.binding;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ValidationErrors;
import java.util.List;

/**
 * A record that represents a request body, or a part of one. {@link RequestBinder} checks the types
 * of its members, then their Bean Validation constraints, and then calls {@link #check}. A null
 * member counts as absent, and an unknown member is rejected.
 */
@JsonIgnoreProperties(
    ignoreUnknown = true) // The binder reports them together with all other errors.
public interface RequestRecord {
  // The messages that several constraints share.
  String ABOVE_ZERO = "must be a positive duration, such as 500ms, 30s, 5m, 2h, 3d or PT30S";
  String AT_LEAST_ONE = "must be a whole number, at least 1";
  String IN_RANGE = "must be a whole number from {min} to {max}";

  /**
   * Whether to ignore the given unknown member, so that a client can reuse a response body as a
   * request body.
   */
  default boolean ignores(String member) {
    return false;
  }

  /**
   * Checks constraints that cannot be expressed by annotating a single member. A member of the
   * wrong type is null here, even if it is required.
   */
  default void check(Errors errors) {}

  /** Converts the validation errors of the entire body to a problem. */
  default ProblemException refusal(List<PayloadError> errors) {
    return ValidationErrors.invalidJob("", errors);
  }

  /** Collects the errors of one record. */
  interface Errors {
    /**
     * Reports an invalid value. Only the first error for each value is kept.
     *
     * @param detail a sentence fragment whose subject is the value, such as "must be a string"
     * @param path the names and indexes that lead from the record to the value
     */
    void add(String detail, Object... path);

    /** Whether an error has already been reported for the member. */
    boolean has(String member);

    /** Returns the problem to throw if the record contains malformed raw JSON. */
    ProblemException malformed(String sentence);
  }
}
