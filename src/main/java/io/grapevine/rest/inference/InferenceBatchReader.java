package io.grapevine.rest.inference;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Requirements;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.WellFormedText;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.jobs.BatchItems;
import io.grapevine.rest.model.Labels;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.models.InferenceHandler;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the batches of OpenAI's API. Each line of the file is an item of the work type {@code
 * inference}, as it is.
 */
final class InferenceBatchReader {
  /** Begins the names of labels that are not the client's. */
  static final String OWN_LABEL = "openai-";

  static final String INPUT_FILE = OWN_LABEL + "input-file";
  static final String ENDPOINT = OWN_LABEL + "endpoint";

  private static final int CUSTOM_ID_LENGTH_MAX = 200;

  private static final String WINDOW = "[1-9][0-9]{0,3}h";

  private InferenceBatchReader() {}

  /**
   * The body of the call that creates a batch.
   *
   * @param completionWindow OpenAI knows 24h only; here it can be any number of hours
   */
  @JsonNaming(SnakeCaseStrategy.class)
  record Creation(
      @Nullable String inputFileId,
      @Nullable String endpoint,
      @Nullable String completionWindow,
      @Nullable Map<String, String> metadata) {}

  /**
   * Reads a batch.
   *
   * @throws ProblemException naming the first line that is wrong
   */
  static JobRequest read(
      Creation creation, byte[] file, String client, @Nullable String idempotencyKey) {
    String window = String.valueOf(creation.completionWindow());
    if (!window.matches(WINDOW)) {
      throw invalid("completion_window must be a number of hours, such as 24h.");
    }
    List<byte[]> lines = ShareFormat.lines(BatchItems.ofLines(file).content());
    String model = model(JsonBody.VALUES.readTree(lines.getFirst()));
    return new JobRequest(
        InferenceHandler.TYPE,
        items(lines, String.valueOf(creation.endpoint()), model),
        JobOptions.builder()
            .timeout(Duration.ofHours(Integer.parseInt(window.substring(0, window.length() - 1))))
            .labels(labels(creation))
            .requirements(requirements(model))
            .build(),
        client,
        idempotencyKey);
  }

  private static Content items(List<byte[]> lines, String endpoint, String model) {
    ByteArrayOutputStream items = new ByteArrayOutputStream();
    Set<String> customIds = new HashSet<>();
    for (int i = 0; i < lines.size(); i++) {
      JsonNode line = JsonBody.VALUES.readTree(lines.get(i));
      String error = error(line, endpoint, model);
      if (error == null && !customIds.add(line.path("custom_id").asString())) {
        error = "has the custom_id of an earlier line";
      }
      if (error != null) {
        throw invalid("Line %d %s. Nothing was submitted.".formatted(i + 1, error));
      }
      items.writeBytes(withoutStream(line, lines.get(i)));
      items.write('\n');
    }
    return Content.of(ShareFormat.ITEMS_MEDIA_TYPE, items.toByteArray());
  }

  private static @Nullable String error(JsonNode line, String endpoint, String model) {
    int length = line.path("custom_id").asString("").length();
    if (length == 0 || length > CUSTOM_ID_LENGTH_MAX) {
      return "has no custom_id of 1 to %d characters".formatted(CUSTOM_ID_LENGTH_MAX);
    }
    if (!line.path("url").asString("").equals(endpoint)) {
      return "has another url than the endpoint of the batch, " + endpoint;
    }
    if (model(line).isEmpty()) {
      return "has no model in its body";
    }
    return model(line).equals(model)
        ? null
        : "has another model than the first line; use one file for each model";
  }

  /** The clients' names of the items, in their order. */
  static List<String> customIds(Content items) {
    return ShareFormat.lines(items).stream()
        .map(item -> JsonBody.VALUES.readTree(item).path("custom_id").asString(""))
        .map(id -> WellFormedText.shortened(id, CUSTOM_ID_LENGTH_MAX))
        .toList();
  }

  private static String model(JsonNode line) {
    return line.path("body").path("model").asString("");
  }

  /** An item has no client that could follow a stream. */
  private static byte[] withoutStream(JsonNode line, byte[] text) {
    ObjectNode body = (ObjectNode) line.path("body");
    int size = body.size();
    body.remove(List.of("stream", "stream_options"));
    return body.size() == size ? text : line.toString().getBytes(UTF_8);
  }

  private static Requirements requirements(String model) {
    try {
      return new Requirements(List.of(InferenceHandler.requirementFor(model)), List.of());
    } catch (IllegalArgumentException wrong) {
      throw invalid("No model has such a name: " + wrong.getMessage() + ".");
    }
  }

  private static SortedMap<String, String> labels(Creation creation) {
    SortedMap<String, String> labels = new TreeMap<>();
    if (creation.metadata() != null) {
      labels.putAll(creation.metadata());
    }
    labels.forEach(
        (name, value) -> {
          if (value == null || !Labels.isValid(name, value)) {
            throw invalid("An entry of metadata " + Labels.RULE + ".");
          }
        });
    labels.put(INPUT_FILE, String.valueOf(creation.inputFileId()));
    labels.put(ENDPOINT, String.valueOf(creation.endpoint()));
    if (labels.size() > Labels.COUNT_MAX) {
      throw invalid("metadata must have at most %d entries.".formatted(Labels.COUNT_MAX - 2));
    }
    return labels;
  }

  private static ProblemException invalid(String detail) {
    return ProblemException.of(ProblemType.INVALID_BATCH, detail);
  }
}
