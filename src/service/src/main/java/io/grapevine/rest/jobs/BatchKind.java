package io.grapevine.rest.jobs;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.Content;
import java.util.List;
import java.util.Optional;

/**
 * A kind of batch that has calls of its own, with its own form of submission; declare it as a bean.
 * A controller serves these calls with {@link BatchController} and {@link BatchResultsController}.
 * The service applies the rights of batches to them, and forwards them to the requester.
 */
public interface BatchKind {
  /** The member {@code kind} of such a batch. */
  String name();

  /** Where it is submitted. As for all batches, {@code /{id}} and more may follow. */
  String path();

  /** Whether a batch with this payload is of this kind. */
  boolean describes(Content payload);

  /** Tells a client what is left out for a reason, and what to do; empty for the usual text. */
  default Optional<String> explain(String leftOutReason) {
    return Optional.empty();
  }

  /** Turns errors in the items into errors that point into the body of the submission. */
  List<PayloadError> errorsOfSubmission(List<PayloadError> ofItems);
}
