package io.grapevine.run.api;

import io.grapevine.coordination.PayloadError;
import io.grapevine.rest.Contract;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.rules.PathSelection;
import io.grapevine.work.runner.JsonSchema;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Tells clients which files must not go along with a run, so that they need no rules of their own.
 */
@RestController
final class FileRulesController {
  static final String PATH = "/api/v1/file-rules/check";

  private final JsonSchema schema = Contract.schema("FileCandidates");

  @PostMapping(
      path = PATH,
      consumes = MediaType.APPLICATION_JSON_VALUE,
      produces = MediaType.APPLICATION_JSON_VALUE)
  LeftOutFilesView check(@RequestBody byte[] body) {
    JsonNode candidates;
    try {
      candidates = JsonBody.VALUES.readTree(body);
    } catch (JacksonException notJson) {
      throw JsonBody.malformed(notJson);
    }
    List<PayloadError> errors = schema.check(candidates);
    if (!errors.isEmpty()) {
      PayloadError first = errors.getFirst();
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "The body is invalid: %s %s".formatted(first.pointer(), first.detail()));
    }
    List<String> paths = candidates.path("paths").valueStream().map(JsonNode::asString).toList();
    Map<String, String> ignoreFiles = new HashMap<>();
    candidates
        .path("ignoreFiles")
        .forEachEntry((key, text) -> ignoreFiles.put(key, text.asString()));
    try {
      return new LeftOutFilesView(PathSelection.leftOut(paths, ignoreFiles));
    } catch (IOException tooLarge) {
      throw ProblemException.of(ProblemType.INVALID_REQUEST, String.valueOf(tooLarge.getMessage()));
    }
  }

  record LeftOutFilesView(Map<String, String> leftOut) {}
}
