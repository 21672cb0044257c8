package io.grapevine.job;

import java.util.Arrays;

/**
 * Handles the JSON members that all items of a batch have in common, which are given in the batch's
 * first line. For example, the lines {@code {"a":1}}, {@code {"b":2}} and {@code {}} expand to the
 * two items {@code {"a":1,"b":2}} and {@code {"a":1}}. Lines that are not JSON objects produce
 * invalid JSON, which is rejected when the items are validated.
 */
public final class CommonMembers {
  /**
   * The maximum total size of the expanded items in bytes, which bounds the cost of processing
   * them.
   */
  public static final int MAX_TOTAL_SIZE = 128 << 20;

  private CommonMembers() {}

  /**
   * Merges the members of two JSON objects into one object. Neither may begin or end with white
   * space.
   */
  public static byte[] join(byte[] common, byte[] own) {
    if (isEmpty(common) || isEmpty(own)) {
      return isEmpty(common) ? own : common;
    }
    byte[] both = Arrays.copyOf(common, common.length + own.length - 1);
    both[common.length - 1] = ',';
    System.arraycopy(own, 1, both, common.length, own.length - 1);
    return both;
  }

  private static boolean isEmpty(byte[] object) {
    for (int i = 1; i < object.length - 1; i++) {
      if (object[i] != ' ') {
        return false;
      }
    }
    return true;
  }
}
