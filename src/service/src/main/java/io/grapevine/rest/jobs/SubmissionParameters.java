package io.grapevine.rest.jobs;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a batch or raw submission that are outside the request body. The options are in the
 * query string, since the body holds the payload.
 */
record SubmissionParameters(
    Map<String, String[]> query, String client, @Nullable String idempotencyKey) {

  String @Nullable [] all(String name) {
    return query.get(name);
  }
}
