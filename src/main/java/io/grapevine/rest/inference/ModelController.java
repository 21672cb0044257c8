package io.grapevine.rest.inference;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.grapevine.job.Digest;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import io.grapevine.work.models.Model;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lists the language models of all machines. */
@RestController
final class ModelController {
  /** The release whose API is answered here. Clients look at it to see what they can use. */
  private static final String OLLAMA_VERSION = "0.40.4";

  private final ModelDirectory models;

  ModelController(ModelDirectory models) {
    this.models = models;
  }

  @GetMapping("/v1/models")
  Map<String, Object> openAiModels() {
    return Map.of("object", "list", "data", models.all().stream().map(OpenAiModel::of).toList());
  }

  /** The name may have slashes, and comes with one before it. */
  @GetMapping("/v1/models/{*name}")
  OpenAiModel openAiModel(@PathVariable String name) {
    return models
        .find(name.substring(1))
        .map(OpenAiModel::of)
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.MODEL_NOT_FOUND, models.absence(name.substring(1))));
  }

  @GetMapping("/api/tags")
  Map<String, Object> ollamaModels() {
    return Map.of("models", models.all().stream().map(OllamaModel::of).toList());
  }

  @GetMapping("/api/ps")
  Map<String, Object> ollamaLoadedModels() {
    return Map.of(
        "models",
        models.all().stream()
            .filter(entry -> entry.model().isLoaded())
            .map(OllamaModel::of)
            .map(LoadedOllamaModel::new)
            .toList());
  }

  @GetMapping("/api/version")
  Map<String, Object> ollamaVersion() {
    return Map.of("version", OLLAMA_VERSION);
  }

  @RequestMapping({"/api/pull", "/api/push", "/api/create", "/api/copy", "/api/delete"})
  void manageOllamaModels(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    ProblemWriter.write(
        request,
        response,
        ProblemException.of(
            ProblemType.NOT_FOUND,
            "A peer does not manage models. Do that on the machine that serves them, such as:"
                + " ollama pull MODEL."));
  }

  record OpenAiModel(
      String id, String object, long created, @JsonProperty("owned_by") String ownedBy) {
    static OpenAiModel of(ModelDirectory.Entry entry) {
      return new OpenAiModel(
          entry.model().name(), "model", entry.announcedAt().getEpochSecond(), entry.machines());
    }
  }

  /**
   * A model in memory.
   *
   * @param expiresAt is not known; Ollama's own client takes a missing time for the past
   */
  record LoadedOllamaModel(
      @JsonUnwrapped OllamaModel model, @JsonProperty("expires_at") String expiresAt) {
    LoadedOllamaModel(OllamaModel model) {
      this(model, "9999-12-31T23:59:59Z");
    }
  }

  record OllamaModel(
      String name,
      String model,
      @JsonProperty("modified_at") String modifiedAt,
      long size,
      String digest,
      Map<String, Object> details) {
    static OllamaModel of(ModelDirectory.Entry entry) {
      Model model = entry.model();
      // Ollama's own client fails without a digest.
      String digest =
          model.digest().isEmpty() ? Digest.of(model.name().getBytes(UTF_8)).hex() : model.digest();
      return new OllamaModel(
          model.name(),
          model.name(),
          entry.announcedAt().toString(),
          model.size(),
          digest,
          Map.of("format", "", "family", "", "parameter_size", "", "quantization_level", ""));
    }
  }
}
