package io.grapevine.rest.jobs;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the submission of a batch or a raw payload says outside of its body. The options are in the
 * query, since the body is taken.
 */
record SubmissionParameters(
    Map<String, String[]> query, String client, @Nullable String idempotencyKey) {

  String @Nullable [] all(String name) {
    return query.get(name);
  }
}
