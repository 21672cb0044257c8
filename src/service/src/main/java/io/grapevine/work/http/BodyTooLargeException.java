package io.grapevine.work.http;

import java.io.IOException;

/** A body is longer than its limit. */
final class BodyTooLargeException extends IOException {
  BodyTooLargeException(int maxSize) {
    super("the answer is larger than " + maxSize + " bytes");
  }
}
