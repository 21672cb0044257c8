package io.grapevine.rest.problem;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * The problem types that the API can return. The set is closed, and is part of the OpenAPI
 * contract.
 */
public enum ProblemType {
  MALFORMED_JSON(
      400,
      "Malformed JSON",
      "The body is not well-formed JSON text with unique member names. The detail says what is"
          + " wrong and where."),
  INVALID_JOB(
      400,
      "Invalid job",
      "The body is JSON, but not a valid job. Each entry in the errors list points to a field and"
          + " says what is wrong. Nothing was submitted."),
  INVALID_BATCH(
      400,
      "Invalid batch",
      "Items are missing or invalid. The detail gives the number of the first invalid item, which"
          + " is also its line number. Nothing was submitted."),
  INVALID_REQUEST(
      400,
      "Invalid request",
      "A parameter or a header is invalid, or the request is malformed. Each entry in the errors"
          + " list identifies a parameter or header and says what is expected."),
  UNAUTHENTICATED(
      401,
      "Key needed",
      "Calls need a key, even on the peer's own machine: Authorization: Bearer KEY. The peer"
          + " generates one at its first start, in data/access.key. Its operator can configure more"
          + " keys."),
  RIGHT_MISSING(
      403,
      "Right is missing",
      "The key lacks the right that this call needs. The operator sets the"
          + " rights in grapevine.access.keys."),
  FOREIGN_REQUEST(
      403,
      "Foreign request",
      "A web page of another site sent the request, or the request specifies an unknown host. This"
          + " check stops other sites from calling the peer through a visitor's browser. Use the"
          + " peer's IP address, or add its name to grapevine.rest.allowed-hosts."),
  NOT_FOUND(
      404,
      "Not found",
      "The resource does not exist. The API documentation of this peer lists all calls."),
  JOB_NOT_FOUND(
      404, "Job not found", "This peer has no job with this id that this client may use."),
  BATCH_NOT_FOUND(
      404, "Batch not found", "This peer has no batch with this id that this client may use."),
  METHOD_NOT_ALLOWED(
      405,
      "Method not allowed",
      "The resource does not support this method. The Allow header lists the supported methods."),
  NOT_ACCEPTABLE(
      406, "Not acceptable", "The resource is not available in any media type named in Accept."),
  JOB_FINISHED(
      409, "Job is finished", "The job has already ended, and its outcome cannot be changed."),
  NO_RESULT(409, "No result", "The job has not finished, or it did not succeed."),
  IDEMPOTENCY_CONFLICT(
      409,
      "Idempotency key was used before",
      "The key belongs to a job from a different request. Use a new key."),
  MEMBERS_FIXED(
      409,
      "Members cannot be changed here",
      "This peer is not an administrator, or its network has no member list. The detail says what"
          + " to do."),
  WRONG_STATE(
      409,
      "Not possible for this job now",
      "The job cannot be deleted, released or run early in its current state. The detail says why,"
          + " and what to do."),
  NOT_RETRIED(
      409, "Not retried", "The job cannot be retried. The detail says why, and what to do."),
  SCHEDULE_NOT_RUN(
      409, "Schedule was not run", "The schedule has stopped, or its previous job is unfinished."),
  FILE_GONE(
      410,
      "File is gone",
      "The job still exists, but this file or large body was deleted, either because its job tree"
          + " no longer needed it or to free disk space."),
  CONTENT_TOO_LARGE(413, "Content too large", "The body is too large for this peer."),
  UNSUPPORTED_MEDIA_TYPE(
      415, "Unsupported media type", "This call does not accept the media type of the body."),
  UNKNOWN_FILE(
      422,
      "Unknown file",
      "The request refers to a file that this client has not uploaded to this peer in the last"
          + " hour, and that none of its jobs contains. Upload the file's content."),
  QUOTA_EXCEEDED(
      429,
      "Quota exceeded",
      "This client has too many jobs at this peer, or is submitting them too fast. Retry after the"
          + " time in Retry-After."),
  INTERNAL(
      500,
      "Internal error",
      "An internal error occurred on this peer. To find the cause, search its log for the id in the"
          + " instance field."),
  OVERLOADED(
      503,
      "Overloaded",
      "This peer has no capacity for more requests of this kind. Retry after the time in"
          + " Retry-After."),
  ISSUER_UNREACHABLE(
      503,
      "Issuer is unreachable",
      "This peer cannot reach the OIDC issuer to check the token. Retry after the time in"
          + " Retry-After, or use a key of this peer."),
  QUEUE_FULL(
      503,
      "Queue is full",
      "The store has reached its limit of unfinished jobs. Retry after the time in"
          + " Retry-After."),
  DATA_DAMAGED(
      500,
      "Stored data is damaged",
      "The data on this peer's disk is corrupt, so it is not sent. Retrying will not help. Submit"
          + " the job again, and have the disk checked."),
  STORAGE_UNAVAILABLE(
      503,
      "Storage is unavailable",
      "This peer cannot read or write its store. Jobs that it has already accepted are safe. Retry"
          + " after the time in Retry-After; an Idempotency-Key prevents a duplicate job."),
  NOT_ACCEPTING(
      503,
      "Not accepting jobs",
      "This peer accepts no jobs: it is only a worker, or it is shutting down and has an in-memory"
          + " store. Use another peer."),
  TOO_MANY_STREAMS(
      503,
      "Too many event streams",
      "Too many event streams are open. Close one, retry later, or request JSON instead.");

  private final int status;
  private final String title;
  private final String description;

  ProblemType(int status, String title, String description) {
    this.status = status;
    this.title = title;
    this.description = description;
  }

  public int status() {
    return status;
  }

  /** The short summary that all problems of this type share. */
  public String title() {
    return title;
  }

  /** A human-readable explanation of the problem and how to resolve it. */
  public String description() {
    return description;
  }

  /** Last segment of the URI reference, such as {@code job-not-found}. */
  public String slug() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The relative URI reference that identifies this type (RFC 9457 section 3.1.1). */
  public String uri() {
    return "/problems/" + slug();
  }

  /** Returns the type with the given {@link #slug}, if there is one. */
  public static Optional<ProblemType> ofSlug(String slug) {
    return Arrays.stream(values()).filter(type -> type.slug().equals(slug)).findFirst();
  }

  /** Returns the generic type for an HTTP status that the container or the framework has set. */
  static ProblemType ofStatus(int status) {
    return switch (status) {
      case 401 -> UNAUTHENTICATED;
      case 404 -> NOT_FOUND;
      case 405 -> METHOD_NOT_ALLOWED;
      case 406 -> NOT_ACCEPTABLE;
      case 413 -> CONTENT_TOO_LARGE;
      case 415 -> UNSUPPORTED_MEDIA_TYPE;
      default -> status >= 500 ? INTERNAL : INVALID_REQUEST;
    };
  }
}
