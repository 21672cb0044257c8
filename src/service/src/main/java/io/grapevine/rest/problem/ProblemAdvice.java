package io.grapevine.rest.problem;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.files.DiskException;
import io.grapevine.files.DiskFullException;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.limits.HeapBudget;
import io.grapevine.membership.MembershipException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.tomcat.util.http.InvalidParameterException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.security.web.firewall.RequestRejectedException;
import org.springframework.web.HttpMediaTypeNotAcceptableException;
import org.springframework.web.HttpMediaTypeNotSupportedException;
import org.springframework.web.HttpRequestMethodNotSupportedException;
import org.springframework.web.bind.MethodArgumentNotValidException;
import org.springframework.web.bind.MissingServletRequestParameterException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.request.ServletWebRequest;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.method.annotation.HandlerMethodValidationException;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;
import org.springframework.web.util.DisconnectedClientHelper;

/** Converts exceptions thrown during a request to RFC 9457 problem responses. */
@RestControllerAdvice
final class ProblemAdvice extends ResponseEntityExceptionHandler {
  private static final Logger log = LoggerFactory.getLogger(ProblemAdvice.class);

  private static final String CURSOR = "cursor";

  /** The error message for a parameter that cannot be parsed, by parameter type. */
  private static final Map<Class<?>, String> EXPECTED =
      Map.of(
          boolean.class,
          "must be true or false",
          JobId.class,
          "must be a UUID from an earlier response",
          Digest.class,
          "must be a SHA-256 in 64 lower-case hexadecimal digits",
          WorkType.class,
          "must be the name of a work type, which consists of " + WorkType.NAME_RULE,
          Instant.class,
          "must be an RFC 3339 time, such as 2026-01-31T12:00:00Z");

  private final CoordinationService service;

  ProblemAdvice(CoordinationService service) {
    this.service = service;
  }

  @ExceptionHandler({
    ProblemException.class,
    HeapBudget.NoMemoryException.class,
    DiskFullException.class,
    StoreAccessException.class,
    DiskException.class,
    MembershipException.class
  })
  void refused(Exception cause, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    if (cause instanceof DiskFullException) {
      service.recordUploadRejectedForDiskSpace();
    }
    ProblemWriter.write(request, response, refusal(cause));
  }

  private static ProblemException refusal(Exception cause) {
    String detail = String.valueOf(cause.getMessage());
    return switch (cause) {
      case ProblemException problem -> problem;
      case HeapBudget.NoMemoryException none -> ProblemException.of(none);
      case DiskFullException _ ->
          ProblemException.temporary(
              ProblemType.STORAGE_UNAVAILABLE, detail + " Retry later or use another peer.");
      // The exception's own message is internal, so clients get a general sentence.
      case StoreAccessException failed ->
          ProblemException.temporary(
              ProblemType.STORAGE_UNAVAILABLE, failed.fault().sentence() + " Retry later.");
      case MembershipException _ -> ProblemException.of(ProblemType.MEMBERS_FIXED, detail);
      default -> ProblemException.temporary(ProblemType.STORAGE_UNAVAILABLE, detail);
    };
  }

  @ExceptionHandler
  @Nullable ResponseEntity<Object> unexpected(Exception cause, ServletWebRequest request)
      throws IOException {
    // A stream may wrap a bucket outage in another exception, possibly after part of the body was
    // buffered.
    if (NestedExceptionUtils.getRootCause(cause) instanceof StoreAccessException outage) {
      HttpServletResponse response = requireNonNull(request.getResponse());
      response.resetBuffer();
      refused(outage, request.getRequest(), response);
      return null;
    }
    if (DisconnectedClientHelper.isClientDisconnectedException(cause)) {
      return null;
    }
    // Tomcat, Spring Security and Spring MVC validate parameters and headers lazily, so these
    // client errors surface here.
    String type = request.getHeader(HttpHeaders.CONTENT_TYPE);
    int status =
        switch (cause) {
          case InvalidParameterException refused -> refused.getErrorCode();
          case RequestRejectedException _ -> 400;
          case IllegalArgumentException _ when type != null && type.contains("*") -> 415;
          default -> 500;
        };
    return handleExceptionInternal(
        cause, null, new HttpHeaders(), HttpStatusCode.valueOf(status), request);
  }

  @Override
  protected @Nullable ResponseEntity<Object> handleExceptionInternal(
      Exception cause,
      @Nullable Object ignored,
      HttpHeaders headers,
      HttpStatusCode status,
      WebRequest request) {
    ServletWebRequest exchange = (ServletWebRequest) request;
    HttpServletResponse response = requireNonNull(exchange.getResponse());
    if (response.isCommitted()) {
      return null; // Only a client disconnect gets past BrokenResponseResolver.
    }
    headers.forEach((name, values) -> response.setHeader(name, String.join(", ", values)));
    try {
      ProblemWriter.write(
          response, problemOf(cause, status.value(), exchange.getRequest().getRequestURI()));
    } catch (IOException gone) {
      log.debug("the client disconnected before the error response was sent", gone);
    }
    return null;
  }

  private static ProblemDetail problemOf(Exception cause, int status, String path) {
    return switch (cause) {
      case Exception _ when DamagedDataException.isCauseOf(cause) -> damaged(cause, path);
      case HttpRequestMethodNotSupportedException method ->
          Problems.of(
              ProblemType.METHOD_NOT_ALLOWED,
              "This path does not support %s. It supports %s."
                  .formatted(method.getMethod(), method.getSupportedHttpMethods()));
      case HttpMediaTypeNotSupportedException type ->
          Problems.of(
              ProblemType.UNSUPPORTED_MEDIA_TYPE,
              "Send the body as %s.".formatted(named(type.getSupportedMediaTypes())));
      case HttpMediaTypeNotAcceptableException type ->
          Problems.of(
              ProblemType.NOT_ACCEPTABLE,
              "Set the Accept header to %s, or omit it."
                  .formatted(named(type.getSupportedMediaTypes())));
      case HttpMessageNotReadableException _ ->
          Problems.of(ProblemType.MALFORMED_JSON, "The body is missing or could not be read.");
      case MethodArgumentTypeMismatchException mismatch -> mismatch(mismatch);
      case HandlerMethodValidationException invalid ->
          wrong(invalid.getParameterValidationResults().getFirst().getMethodParameter());
      case MissingServletRequestParameterException missing
          when missing.getMethodParameter() != null ->
          wrong(missing.getMethodParameter());
      case MethodArgumentNotValidException invalid when invalid.getFieldError() != null -> {
        String name = invalid.getFieldError().getField();
        yield wrong(name, expected(invalid.getFieldType(name)));
      }
      default -> status >= 500 ? internal(cause) : Problems.ofStatus(status);
    };
  }

  /**
   * Returns the problem for a failed conversion. Some converters, such as the one for peer ids,
   * throw a problem of their own.
   */
  private static ProblemDetail mismatch(MethodArgumentTypeMismatchException mismatch) {
    return mismatch.getMostSpecificCause() instanceof ProblemException own
            && !mismatch.getName().equals(CURSOR)
        ? own.problem()
        : wrong(mismatch.getParameter());
  }

  /**
   * Returns a problem that states the parameter's valid values. It is the same for a missing,
   * malformed or out-of-range value.
   */
  private static ProblemDetail wrong(MethodParameter parameter) {
    String name = requireNonNull(parameter.getParameterName());
    if (name.equals(CURSOR)) {
      return wrong(name, "must be the nextCursor of an earlier page");
    }
    Min min = parameter.getParameterAnnotation(Min.class);
    Max max = parameter.getParameterAnnotation(Max.class);
    return wrong(
        name,
        min == null
            ? expected(parameter.getParameterType())
            : "must be a whole number from "
                + min.value()
                + (max == null ? "" : " to " + max.value()));
  }

  private static ProblemDetail wrong(String parameter, String expected) {
    return ProblemException.invalidRequest(ValidationError.inParameter(parameter, expected))
        .problem();
  }

  private static String expected(@Nullable Class<?> type) {
    return Optional.ofNullable(type).map(EXPECTED::get).orElse("is malformed");
  }

  private static ProblemDetail internal(Exception cause) {
    String id = UUID.randomUUID().toString();
    log.error("request failed with internal error {}", id, cause);
    ProblemDetail problem = Problems.ofStatus(500);
    problem.setInstance(URI.create("urn:uuid:" + id));
    return problem;
  }

  private static ProblemDetail damaged(Exception cause, String path) {
    log.error(
        "A request for {} found damaged data ({}). Check the store's disk.",
        path,
        cause.getMessage());
    return Problems.of(
        ProblemType.DATA_DAMAGED,
        "This data is damaged on this peer's disk. Submit the job again. See the peer's log for"
            + " details.");
  }

  private static String named(List<MediaType> types) {
    return types.stream().map(MediaType::toString).collect(Collectors.joining(" or "));
  }
}
