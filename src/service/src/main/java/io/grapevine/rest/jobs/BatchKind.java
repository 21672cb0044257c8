package io.grapevine.rest.jobs;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.Content;
import java.util.List;
import java.util.Optional;

/**
 * A kind of batch that has calls of its own, with its own form of submission; declare it as a bean.
 * A controller serves these calls with {@link BatchController} and {@link BatchResultsController}.
 * A call that is forwarded reaches the requester as one about a batch.
 */
public interface BatchKind {
  /** The value of {@code kind} in the JSON of such a batch. */
  String name();

  /** The path to which such a batch is submitted. Calls about one batch append {@code /{id}}. */
  String path();

  /** Whether a batch with this payload is of this kind. */
  boolean describes(Content payload);

  /** Explains to the client why items were left out and what to do; empty for the default text. */
  default Optional<String> explain(String leftOutReason) {
    return Optional.empty();
  }

  /** Turns errors in the items into errors that point into the body of the submission. */
  List<PayloadError> errorsOfSubmission(List<PayloadError> ofItems);
}
