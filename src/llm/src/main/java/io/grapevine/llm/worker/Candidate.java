package io.grapevine.llm.worker;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/**
 * A model server that has the wanted model, as it is now.
 *
 * @param model under the server's own name
 * @param isWarm whether the conversation is in the server's cache
 * @param running requests in progress at the server
 * @param runTime until a typical answer is complete; empty if none was measured
 */
record Candidate(
    ModelServer server,
    ServerState state,
    Model model,
    boolean isWarm,
    int running,
    Optional<Duration> runTime) {
  /** A free server comes first, and among such the one with the least to do before its answer. */
  static final Comparator<Candidate> BEST_FIRST =
      Comparator.comparing((Candidate candidate) -> !candidate.isFree())
          .thenComparing(candidate -> !candidate.isWarm)
          .thenComparing(candidate -> !candidate.isLoaded())
          .thenComparingInt(Candidate::running);

  /** Whether a request begins at once. Requests for other models may have filled the server. */
  boolean isFree() {
    return running < state.slots();
  }

  /** Whether the model is in memory. */
  boolean isLoaded() {
    return state.loaded().contains(model.name());
  }
}
