package io.grapevine.rest.problem;

import io.grapevine.models.ModelCall;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;

/** The APIs of this peer. Each has its own paths, and errors in the form that its clients read. */
public enum Api {
  /** This project's own. An error is a problem (RFC 9457). */
  GRAPEVINE,
  /** OpenAI's, below {@code /v1}. */
  OPENAI,
  /** Anthropic's, at {@code /v1/messages}. */
  ANTHROPIC,
  /** Ollama's, below {@code /api}, without a version. */
  OLLAMA;

  /** Own calls are below a version, such as {@code /api/v1}. */
  private static final Pattern UNVERSIONED = Pattern.compile("/api/(?!v[0-9])");

  private static final Pattern MODELS =
      Pattern.compile("/v1/models(/.*)?|/api/(tags|ps|version|pull|push|create|copy|delete)");

  /**
   * Whether a request is for language models. These calls show no jobs, so they can be open to
   * programs that have no key. A new call is closed until it is listed.
   */
  public static boolean isForModels(HttpServletRequest request) {
    String path = request.getServletPath();
    return ModelCall.at(path).isPresent() || MODELS.matcher(path).matches();
  }

  /** The API of a request, also when the container dispatches its error. */
  public static Api of(HttpServletRequest request) {
    Object failed = request.getAttribute(RequestDispatcher.ERROR_REQUEST_URI);
    String decoded = request.getServletPath();
    if (failed == null && decoded != null && !decoded.isEmpty()) {
      // In the URI, a letter of the path may be encoded, so that it looks like another API.
      return ofPath(decoded);
    }
    String path = String.valueOf(failed == null ? request.getRequestURI() : failed);
    String context = request.getContextPath();
    return ofPath(path.startsWith(context) ? path.substring(context.length()) : path);
  }

  /**
   * The API that a path belongs to.
   *
   * @param path below the context path
   */
  public static Api ofPath(String path) {
    if (path.startsWith("/v1/")) {
      return path.startsWith("/v1/messages") ? ANTHROPIC : OPENAI;
    }
    return UNVERSIONED.matcher(path).lookingAt() ? OLLAMA : GRAPEVINE;
  }

  MediaType errorType() {
    return this == GRAPEVINE ? MediaType.APPLICATION_PROBLEM_JSON : MediaType.APPLICATION_JSON;
  }

  /** The status of an error. The other APIs know no 422. */
  int status(Problem problem) {
    return this != GRAPEVINE && problem.status() == 422 ? 400 : problem.status();
  }

  Object error(Problem problem) {
    return switch (this) {
      case GRAPEVINE -> problem;
      case OPENAI -> Map.of("error", OpenAiError.of(problem));
      case ANTHROPIC -> Map.of("type", "error", "error", AnthropicError.of(problem));
      case OLLAMA -> Map.of("error", problem.detail());
    };
  }

  /** An error as Anthropic's clients expect it. */
  record AnthropicError(String type, String message) {
    static AnthropicError of(Problem problem) {
      String type =
          switch (problem.status()) {
            case 401 -> "authentication_error";
            case 403 -> "permission_error";
            case 404 -> "not_found_error";
            case 413 -> "request_too_large";
            case 429 -> "rate_limit_error";
            case 503 -> "overloaded_error";
            default -> problem.status() >= 500 ? "api_error" : "invalid_request_error";
          };
      return new AnthropicError(type, problem.detail());
    }
  }

  /** An error as OpenAI's clients expect it. */
  record OpenAiError(String message, String type, @Nullable String param, String code) {
    static OpenAiError of(Problem problem) {
      String type =
          problem.status() >= 500
              ? "server_error"
              : problem.status() == 429 ? "rate_limit_error" : "invalid_request_error";
      String slug = problem.type().substring(problem.type().lastIndexOf('/') + 1);
      return new OpenAiError(problem.detail(), type, null, slug.replace('-', '_'));
    }
  }
}
