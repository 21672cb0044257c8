package io.grapevine.coordination;

import java.util.Optional;

/** Port: decides whether a new job may have the callback that its client asks for. */
@FunctionalInterface
public interface CallbackAdmission {
  /** For a peer inside another application, which has no keys with which to sign. */
  CallbackAdmission NONE =
      (_, _) ->
          Optional.of(
              new Submission.OutOfRange(
                  "callback",
                  "must be left out at a peer without an HTTP API; wait for the job instead"));

  /**
   * The answer to the client if the callback is refused; empty if it is accepted. May wait a few
   * seconds for a name server.
   */
  Optional<Submission> refusal(String url, String client);
}
