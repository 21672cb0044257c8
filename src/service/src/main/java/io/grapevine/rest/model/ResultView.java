package io.grapevine.rest.model;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.Receipt;
import io.grapevine.rest.binding.RawJson;
import org.jspecify.annotations.Nullable;

/**
 * The result of a job. Its bytes are at {@code /api/v1/jobs/{id}/result}.
 *
 * @param mediaType absent in lists
 * @param digest absent in lists, which read only the receipt, whose digest is an HMAC
 * @param json absent in lists, if it is not JSON, if it is damaged, or if it is larger than {@link
 *     #MAX_JSON_SIZE}
 */
public record ResultView(
    @Nullable String mediaType, long size, @Nullable String digest, @Nullable RawJson json) {

  /** The maximum size of a JSON result that is inlined in its job, in bytes. */
  public static final int MAX_JSON_SIZE = 64 * 1024;

  /** The full view, which inlines a small JSON result. */
  public static ResultView of(Content content) {
    return new ResultView(
        content.mediaType(),
        content.size(),
        content.digest().hex(),
        Content.isJson(content.mediaType())
                && content.size() <= MAX_JSON_SIZE
                && !content.bytes().isDamaged()
            ? RawJson.of(content.bytes().array())
            : null);
  }

  /** The view for lists, from the receipt, which does not load the result. */
  public static @Nullable ResultView summary(Job job) {
    Receipt receipt =
        job.isParent() || job.outcome() == null || !job.outcome().hasResult()
            ? null
            : job.outcome().receipt();
    return receipt == null ? null : new ResultView(null, receipt.usage().resultSize(), null, null);
  }
}
