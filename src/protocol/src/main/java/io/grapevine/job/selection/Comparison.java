package io.grapevine.job.selection;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Optional;

/** The comparison of a worker's attribute with a required value. */
public enum Comparison {
  /** The values are equal. */
  EQUALS,
  /** The values differ, or the worker does not have the attribute. */
  DIFFERS,
  /** The required value is a comma-separated list that contains the worker's value. */
  ONE_OF,
  /** The worker's value is a comma-separated list that contains the required value. */
  CONTAINS,
  /** Both values are numbers, and the worker's is at least the required one. */
  AT_LEAST,
  /** Both values are numbers, and the worker's is at most the required one. */
  AT_MOST,
  /**
   * Like {@link #AT_LEAST}, but the job also consumes the required amount while it runs. The jobs
   * on a worker never consume more in total than the worker has.
   */
  USES;

  /**
   * The maximum length of a string that is parsed as a number, because arithmetic on longer ones
   * could be expensive.
   */
  private static final int MAX_NUMBER_LENGTH = 32;

  /** Whether the attribute, which may be absent, meets the requirement. */
  boolean isMet(Optional<String> actual, String wanted) {
    return switch (this) {
      case EQUALS -> actual.filter(wanted::equals).isPresent();
      case DIFFERS -> actual.filter(wanted::equals).isEmpty();
      case ONE_OF -> actual.filter(value -> contains(wanted, value)).isPresent();
      case CONTAINS -> actual.filter(values -> contains(values, wanted)).isPresent();
      case AT_LEAST, USES -> compared(actual, wanted).filter(sign -> sign >= 0).isPresent();
      case AT_MOST -> compared(actual, wanted).filter(sign -> sign <= 0).isPresent();
    };
  }

  /** Whether the required value is valid for this comparison, so that some worker could meet it. */
  boolean accepts(String wanted) {
    return switch (this) {
      case EQUALS, DIFFERS, ONE_OF -> true;
      case CONTAINS -> wanted.equals(wanted.trim()) && wanted.indexOf(',') < 0;
      case AT_LEAST, AT_MOST -> number(wanted).isPresent();
      case USES -> number(wanted).filter(amount -> amount.signum() > 0).isPresent();
    };
  }

  private static boolean contains(String values, String value) {
    return Arrays.stream(values.split(",")).map(String::trim).anyMatch(value::equals);
  }

  private static Optional<Integer> compared(Optional<String> actual, String wanted) {
    return actual.flatMap(Comparison::number).flatMap(left -> number(wanted).map(left::compareTo));
  }

  private static Optional<BigDecimal> number(String text) {
    if (text.length() > MAX_NUMBER_LENGTH || text.indexOf('e') >= 0 || text.indexOf('E') >= 0) {
      return Optional.empty();
    }
    try {
      return Optional.of(new BigDecimal(text));
    } catch (NumberFormatException other) {
      return Optional.empty();
    }
  }
}
