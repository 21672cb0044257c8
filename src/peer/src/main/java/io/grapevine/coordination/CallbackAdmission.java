package io.grapevine.coordination;

import java.util.Optional;

/** Validates the callback URL of a new job. */
@FunctionalInterface
public interface CallbackAdmission {
  /** Refuses all callbacks. An embedded peer uses this, because it has no signing keys. */
  CallbackAdmission NONE =
      (_, _) ->
          Optional.of(
              new Submission.OutOfRange(
                  "callback",
                  "must be left out at a peer without an HTTP API; wait for the job instead"));

  /**
   * Returns the refusal to send to the client, or empty if the callback is accepted. It may block
   * for a few seconds on a DNS lookup.
   */
  Optional<Submission> refusal(String url, String client);

  /** Stops delivering callbacks. */
  default void close() {}
}
