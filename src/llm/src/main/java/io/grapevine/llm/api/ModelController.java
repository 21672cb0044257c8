package io.grapevine.llm.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Digest;
import io.grapevine.llm.worker.Model;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.util.List;
import java.util.Map;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ObjectNode;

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
  @Requires(Right.READ)
  Map<String, Object> openAiModels() {
    return Map.of(
        "object", "list", "data", models.all().stream().map(ModelController::forOpenAi).toList());
  }

  /** The name may have slashes, and comes with one before it. */
  @GetMapping("/v1/models/{*name}")
  @Requires(Right.READ)
  ObjectNode openAiModel(@PathVariable String name) {
    String model = name.substring(1);
    return forOpenAi(models.find(model).orElseThrow(() -> models.notFound(model)));
  }

  @GetMapping("/api/tags")
  @Requires(Right.READ)
  Map<String, Object> ollamaModels() {
    return Map.of("models", models.all().stream().map(ModelController::forOllama).toList());
  }

  @GetMapping("/api/ps")
  @Requires(Right.READ)
  Map<String, Object> ollamaLoadedModels() {
    return Map.of(
        "models",
        models.all().stream()
            .filter(entry -> entry.model().isLoaded())
            // The time is not known, but Ollama's own client takes a missing one for the past.
            .map(entry -> forOllama(entry).put("expires_at", "9999-12-31T23:59:59Z"))
            .toList());
  }

  @GetMapping("/api/version")
  @Requires(Right.READ)
  Map<String, Object> ollamaVersion() {
    return Map.of("version", OLLAMA_VERSION);
  }

  @RequestMapping({"/api/pull", "/api/push", "/api/create", "/api/copy", "/api/delete"})
  @Requires(Right.SUBMIT)
  @SuppressWarnings("DoNotCallSuggester") // Spring calls it
  void manageOllamaModels() {
    throw ProblemException.of(
        ProblemType.NOT_FOUND,
        "This call names no machine. Make it on the one that serves the model, or pull on the"
            + " page Models.");
  }

  private static ObjectNode forOpenAi(ModelDirectory.Entry entry) {
    return JsonBody.VALUES
        .createObjectNode()
        .put("id", entry.model().name())
        .put("object", "model")
        .put("created", entry.announcedAt().getEpochSecond())
        .put("owned_by", String.join(", ", entry.machines()));
  }

  private static ObjectNode forOllama(ModelDirectory.Entry entry) {
    Model model = entry.model();
    // Ollama's own client fails without a digest.
    String digest =
        model.digest().isEmpty() ? Digest.of(model.name().getBytes(UTF_8)).hex() : model.digest();
    ObjectNode view = JsonBody.VALUES.createObjectNode();
    view.put("name", model.name())
        .put("model", model.name())
        .put("modified_at", entry.announcedAt().toString())
        .put("size", model.size())
        .put("digest", digest);
    List.of("format", "family", "parameter_size", "quantization_level")
        .forEach(unknown -> view.withObject("details").put(unknown, ""));
    return view;
  }
}
