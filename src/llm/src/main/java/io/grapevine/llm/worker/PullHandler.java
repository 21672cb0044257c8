package io.grapevine.llm.worker;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Subtype;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.Responses;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.entity.StringEntity;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Has Ollama on this machine download a model.
 *
 * @param isAllowed by the owner of the machine
 * @param freeMemory is announced in any case, as the only subtype, and jobs can require it
 */
public record PullHandler(
    InferenceHandler models, boolean isAllowed, Supplier<Attributes> freeMemory)
    implements ReadinessReporter {
  /** Name of the work type. */
  public static final WorkType TYPE = new WorkType("pull-model");

  private static final String REFUSAL = "pulls only with Ollama and grapevine.inference.allow-pull";

  @Override
  public WorkType type() {
    return TYPE;
  }

  @Override
  public String description() {
    return "Downloads a language model on a machine whose owner allows it. For administrators.";
  }

  /** A name with another host would make Ollama call it. */
  @Override
  public String payloadSchema() {
    return """
    {"type": "object", "required": ["model"], "properties": {"model": {
      "description": "Its name in Ollama's library, or hf.co/USER/NAME.", "type": "string", "maxLength": 200,
      "pattern": "^((hf[.]co/)?[A-Za-z0-9][A-Za-z0-9_-]*/)?[A-Za-z0-9][A-Za-z0-9_.-]*(:[A-Za-z0-9_.-]+)?$"}}}
    """;
  }

  @Override
  public String example() {
    return "{\"model\": \"llama3.2\"}";
  }

  @Override
  public int concurrency() {
    return 1;
  }

  @Override
  public Optional<Duration> attemptTimeout() {
    return Optional.of(Duration.ofHours(12));
  }

  @Override
  public List<Subtype> subtypes() {
    Map<String, String> details = new HashMap<>(freeMemory.get().values());
    models.ollama().ifPresent(_ -> details.put("server", "Ollama"));
    return List.of(new Subtype(TYPE, "memory", Attributes.of(details)));
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    return isAllowed && models.ollama().isPresent()
        ? new Readiness(null, freeMemory.get())
        : Readiness.unequipped(REFUSAL);
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    ServerClient ollama =
        models
            .ollama()
            .filter(_ -> isAllowed)
            .orElseThrow(() -> WorkFailedException.retryable(REFUSAL));
    JsonNode request =
        JsonMapper.shared().createObjectNode().set("model", job.payloadTree().path("model"));
    try {
      StringEntity body = new StringEntity(request.toString(), ContentType.APPLICATION_JSON);
      JsonNode last = ollama.send("/api/pull", body, job.timeLeft(), answer -> follow(answer, job));
      if (!last.path("status").stringValue("").equals("success")) {
        throw WorkFailedException.permanent(
            "Ollama: " + last.path("error").stringValue("ended too early"));
      }
      return WorkResult.json(request);
    } catch (IOException fault) {
      throw WorkFailedException.retryable("Ollama " + BoundedHttpClient.describe(fault));
    }
  }

  /** Reports each line as progress, and returns the last one. */
  private static JsonNode follow(ClassicHttpResponse answer, WorkContext job) throws IOException {
    InputStream lines = new BufferedInputStream(Responses.content(answer));
    JsonNode last = JsonMapper.shared().missingNode();
    for (String line = ServerCall.line(lines); line != null; line = ServerCall.line(lines)) {
      last = JsonMapper.shared().readTree(line);
      double done = last.path("completed").asDouble(0) / last.path("total").asDouble(1);
      job.progress((int) (100 * done), last.path("status").stringValue(""));
    }
    return last;
  }
}
