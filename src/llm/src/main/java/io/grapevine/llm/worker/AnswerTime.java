package io.grapevine.llm.worker;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/**
 * The time that an answer took.
 *
 * @param toFirstToken from the request on, with the loading of the model; 0 if it is not known
 * @param tokens of the answer
 * @param generating from the first token to the last; the whole time if that is not known
 */
record AnswerTime(Duration toFirstToken, long tokens, Duration generating) {
  /** Shorter answers say little, since some servers send their first tokens together. */
  static final int MIN_TOKENS = 8;

  boolean isRepresentative() {
    return tokens >= MIN_TOKENS && generating.isPositive();
  }

  /**
   * Reads what a whole answer says about itself: Ollama's durations, llama.cpp's timings, or else
   * only the number of tokens.
   *
   * @param elapsed from the request to the answer
   */
  static AnswerTime of(JsonNode answer, Duration elapsed) {
    long tokens =
        answer.path("eval_count").asLong(answer.path("usage").path("completion_tokens").asLong(0));
    double millis = answer.path("timings").path("predicted_ms").asDouble(0);
    long nanos =
        answer.path("eval_duration").asLong((long) (millis * TimeUnit.MILLISECONDS.toNanos(1)));
    long all = elapsed.toNanos();
    Duration generating = Duration.ofNanos(nanos > 0 && nanos < all ? nanos : all);
    return new AnswerTime(elapsed.minus(generating), tokens, generating);
  }
}
