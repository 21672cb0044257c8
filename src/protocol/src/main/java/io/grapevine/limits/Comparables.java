package io.grapevine.limits;

/** The smaller and the larger of two values, such as durations or instants. */
public final class Comparables {
  private Comparables() {}

  /** The smaller, shorter or earlier one. */
  public static <T extends Comparable<? super T>> T min(T one, T other) {
    return one.compareTo(other) <= 0 ? one : other;
  }

  /** The larger, longer or later one. */
  public static <T extends Comparable<? super T>> T max(T one, T other) {
    return one.compareTo(other) >= 0 ? one : other;
  }
}
