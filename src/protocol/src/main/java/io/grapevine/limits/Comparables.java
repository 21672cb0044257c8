package io.grapevine.limits;

/** Minimum and maximum of two comparable values, such as durations or instants. */
public final class Comparables {
  private Comparables() {}

  /** Returns the lesser of two values. */
  public static <T extends Comparable<? super T>> T min(T one, T other) {
    return one.compareTo(other) <= 0 ? one : other;
  }

  /** Returns the greater of two values. */
  public static <T extends Comparable<? super T>> T max(T one, T other) {
    return one.compareTo(other) >= 0 ? one : other;
  }
}
