package io.grapevine.storage.rows;

import io.grapevine.job.Content;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.JsonText;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the jobs that leave their owners nothing to fetch, and so need no protection. Most
 * jobs that only have side effects are of this kind.
 */
final class BlankResults {
  private BlankResults() {}

  /**
   * Whether a job without children was cancelled, or has a result that is empty, null or a list of
   * nulls.
   */
  static boolean isBlank(JobStatus outcome, @Nullable Content result) {
    return result == null
        ? outcome == JobStatus.CANCELLED
        : !result.hasBlobs() && (result.size() == 0 || (result.isJson() && hasOnlyNulls(result)));
  }

  private static boolean hasOnlyNulls(Content result) {
    // This runs on the store's writer, so most results are ruled out before a parser is created.
    byte[] text = result.bytes().array();
    return text[0] != '{' && text[0] != '"' && JsonText.hasOnlyNulls(result.bytes());
  }
}
