package io.grapevine.llm.api;

import io.grapevine.llm.worker.ModelCall;
import io.grapevine.rest.problem.CompatibleApi;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ProblemDetail;

/**
 * The APIs for language models. Each has its paths, and errors in the form that its clients read.
 */
enum Vendor implements CompatibleApi {
  /** Below {@code /v1}. */
  OPENAI("/v1/(?!messages)"),
  /** At {@code /v1/messages}. */
  ANTHROPIC("/v1/messages"),
  /** Below {@code /api}. Grapevine's own calls have a version there, such as {@code /api/v1}. */
  OLLAMA("/api/(?!v[0-9])");

  private static final Pattern MODELS =
      Pattern.compile("/v1/models(/.*)?|/api/(tags|ps|version|pull|push|create|copy|delete)");

  private final Pattern paths;

  Vendor(String paths) {
    this.paths = Pattern.compile(paths);
  }

  @Override
  public boolean owns(String path) {
    return paths.matcher(path).lookingAt();
  }

  /** A new call needs a key until it is listed here or in {@link ModelCall}. */
  @Override
  public boolean isDropInCall(String path) {
    return ModelCall.at(path).isPresent() || MODELS.matcher(path).matches();
  }

  /** None of these APIs has the status 422. */
  @Override
  public int status(ProblemDetail problem) {
    return problem.getStatus() == 422 ? 400 : problem.getStatus();
  }

  @Override
  public boolean hasErrorLines() {
    return this == OLLAMA;
  }

  @Override
  public Object error(ProblemDetail problem) {
    return switch (this) {
      case OPENAI -> Map.of("error", OpenAiError.of(problem));
      case ANTHROPIC -> Map.of("type", "error", "error", AnthropicError.of(problem));
      case OLLAMA -> Map.of("error", String.valueOf(problem.getDetail()));
    };
  }

  /** An error as Anthropic's clients expect it. */
  record AnthropicError(String type, String message) {
    static AnthropicError of(ProblemDetail problem) {
      String type =
          switch (problem.getStatus()) {
            case 401 -> "authentication_error";
            case 403 -> "permission_error";
            case 404 -> "not_found_error";
            case 413 -> "request_too_large";
            case 429 -> "rate_limit_error";
            case 503 -> "overloaded_error";
            default -> problem.getStatus() >= 500 ? "api_error" : "invalid_request_error";
          };
      return new AnthropicError(type, String.valueOf(problem.getDetail()));
    }
  }

  /** An error as OpenAI's clients expect it. */
  record OpenAiError(String message, String type, @Nullable String param, String code) {
    static OpenAiError of(ProblemDetail problem) {
      String type =
          problem.getStatus() >= 500
              ? "server_error"
              : problem.getStatus() == 429 ? "rate_limit_error" : "invalid_request_error";
      String slug = String.valueOf(problem.getType()).replaceFirst(".*/", "");
      return new OpenAiError(
          String.valueOf(problem.getDetail()), type, null, slug.replace('-', '_'));
    }
  }
}
