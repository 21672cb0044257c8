package io.grapevine.rest.inference;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.BatchResults;
import io.grapevine.job.JobId;
import io.grapevine.rest.JsonBody;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The results of a batch as OpenAI's API has them: in one file the responses, in another one the
 * errors. The lines are made while they are read.
 */
final class InferenceBatchOutput implements BatchResults {
  /** A line of the results; a result that is not JSON has no name before its members. */
  private static final Pattern LINE =
      Pattern.compile("\\{\"item\":([0-9]{1,9}),(\"result\":|\"failure\":|)(.*)}", Pattern.DOTALL);

  private final BatchResults results;
  private final JobId batch;
  private final boolean hasErrors;

  private final List<String> customIds;

  /**
   * @param customIds the clients' names of the items
   * @param hasErrors whether this is the file with the errors
   */
  InferenceBatchOutput(
      BatchResults results, JobId batch, List<String> customIds, boolean hasErrors) {
    this.results = results;
    this.batch = batch;
    this.hasErrors = hasErrors;
    this.customIds = customIds;
  }

  @Override
  public Optional<byte[]> next(Duration limit) throws InterruptedException {
    return results.next(limit).map(this::converted);
  }

  @Override
  public void await(Duration limit) throws InterruptedException {
    results.await(limit);
  }

  @Override
  public boolean isCaughtUp() {
    return results.isCaughtUp();
  }

  private byte[] converted(byte[] lines) {
    StringBuilder out = new StringBuilder();
    for (String line : new String(lines, UTF_8).split("\n", -1)) {
      Matcher result = LINE.matcher(line);
      if (result.matches() && result.group(2).startsWith("\"f") == hasErrors) {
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
          out.append(
                  "\"response\":{\"status_code\":200,\"request_id\":\"%s\",\"body\":".formatted(id))
              .append(result.group(2).isEmpty() ? "{" + value + "}" : value)
              .append("},\"error\":null");
        }
        out.append("}\n");
      }
    }
    return out.toString().getBytes(UTF_8);
  }

  private static ObjectNode error(String failure) {
    JsonNode members = JsonBody.VALUES.readTree(failure);
    return JsonBody.VALUES
        .createObjectNode()
        .put("code", members.path("code").asString("").toLowerCase(Locale.ROOT))
        .put("message", members.path("detail").asString(""));
  }
}
