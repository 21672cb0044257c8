package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;

/**
 * The progress of a handler.
 *
 * @param percent the percentage done, 0 to 100
 * @param message a human-readable message; may be empty, shortened to 200 characters
 */
public record Progress(int percent, String message) {
  private static final int MAX_MESSAGE_LENGTH = 200;

  /**
   * @throws IllegalArgumentException if the percentage is outside 0 to 100
   */
  public Progress {
    if (percent < 0 || percent > 100) {
      throw new IllegalArgumentException("progress must be between 0 and 100 percent");
    }
    message = WellFormedText.shortened(message, MAX_MESSAGE_LENGTH);
  }
}
