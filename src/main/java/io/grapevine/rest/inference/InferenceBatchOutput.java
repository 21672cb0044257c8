package io.grapevine.rest.inference;

import io.grapevine.job.JobId;
import io.grapevine.rest.JsonBody;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The results of a batch as OpenAI's API has them: in one file the responses, in another one the
 * errors.
 *
 * @param customIds the client's names of the items
 * @param hasErrors whether this is the file with the errors
 */
record InferenceBatchOutput(JobId batch, List<String> customIds, boolean hasErrors) {
  /** A line of the results; a result that is not JSON has no name before its members. */
  private static final Pattern LINE =
      Pattern.compile("\\{\"item\":([0-9]{1,9}),(\"result\":|\"failure\":|)(.*)}", Pattern.DOTALL);

  /** The line of this file for a line of the results; empty if it belongs in the other file. */
  Optional<String> convert(String line) {
    Matcher result = LINE.matcher(line);
    if (!result.matches() || result.group(2).startsWith("\"f") != hasErrors) {
      return Optional.empty();
    }
    StringBuilder out = new StringBuilder();
    int item = Integer.parseInt(result.group(1));
    String id = "batch_req_%s_%d".formatted(batch, item);
    String customId = item <= customIds.size() ? customIds.get(item - 1) : "";
    out.append("{\"id\":\"%s\",\"custom_id\":".formatted(id))
        .append(JsonBody.VALUES.writeValueAsString(customId))
        .append(',');
    String value = result.group(3);
    if (hasErrors) {
      out.append("\"response\":null,\"error\":").append(error(value));
    } else {
      out.append("\"response\":{\"status_code\":200,\"request_id\":\"%s\",\"body\":".formatted(id))
          .append(result.group(2).isEmpty() ? "{" + value + "}" : value)
          .append("},\"error\":null");
    }
    return Optional.of(out.append('}').toString());
  }

  private static ObjectNode error(String failure) {
    JsonNode members = JsonBody.VALUES.readTree(failure);
    return JsonBody.VALUES
        .createObjectNode()
        .put("code", members.path("code").asString("").toLowerCase(Locale.ROOT))
        .put("message", members.path("detail").asString(""));
  }
}
