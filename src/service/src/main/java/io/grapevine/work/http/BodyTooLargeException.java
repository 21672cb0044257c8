package io.grapevine.work.http;

import java.io.IOException;

/** Thrown when a response body exceeds the size limit. */
final class BodyTooLargeException extends IOException {
  BodyTooLargeException(int maxSize) {
    super("the response is larger than " + maxSize + " bytes");
  }
}
