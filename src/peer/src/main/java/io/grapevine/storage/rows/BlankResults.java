package io.grapevine.storage.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.JsonText;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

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
    if (text[0] == '{' || text[0] == '"') {
      return false;
    }
    try (JsonParser parser = JsonText.parser(result.bytes(), UTF_8)) {
      JsonToken token = parser.nextToken();
      if (token != JsonToken.START_ARRAY) {
        return token == JsonToken.VALUE_NULL && parser.nextToken() == null;
      }
      do {
        token = parser.nextToken();
      } while (token == JsonToken.VALUE_NULL);
      return token == JsonToken.END_ARRAY && parser.nextToken() == null;
    } catch (JacksonException _) {
      return false;
    }
  }
}
