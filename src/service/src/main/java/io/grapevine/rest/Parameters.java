package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Client;
import io.grapevine.job.JobId;
import io.grapevine.job.Labels;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationError;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;

/**
 * Parses the parameters and headers that type conversion and Bean Validation cannot handle. Errors
 * name the offending parameter or header.
 */
public final class Parameters {
  /** The default page size, used if the request has no limit. */
  public static final String LIMIT_DEFAULT = "50";

  /** The maximum page size. */
  public static final int MAX_LIMIT = 1_000;

  private static final int MAX_KEY_LENGTH = 255;
  private static final String CLIENT_HEADER = "X-Client-Id";
  private static final int MAX_CLIENT_LENGTH = 128;

  private Parameters() {}

  public static ProblemException jobNotFound(String id) {
    return notFound(ProblemType.JOB_NOT_FOUND, "job", id);
  }

  public static ProblemException batchNotFound(String id) {
    return notFound(ProblemType.BATCH_NOT_FOUND, "batch", id);
  }

  private static ProblemException notFound(ProblemType type, String what, String id) {
    return ProblemException.of(
        type,
        JobId.parse(id).isPresent()
            ? ("This peer has no %s %s for this client. Either it belongs to another client, its"
                    + " retention period has passed, or another peer accepted it.")
                .formatted(what, id)
            : "The id of a %s is a UUID. Use the id from the response to the submission."
                .formatted(what));
  }

  /**
   * Resolves a peer id, or the unique name of a known peer. An unknown name results in 404 rather
   * than 400, because the request is well-formed and will succeed once that peer has joined.
   */
  public static @Nullable PeerId peer(String name, @Nullable String text, PeerNames names) {
    if (text == null) {
      return null;
    }
    List<PeerId> bearers = names.peersNamed(text);
    if (bearers.size() > 1) {
      throw invalidParameter(
          name, "must be a peer id, since several peers have this name: " + bearers);
    }
    return bearers.stream()
        .findFirst()
        .or(() -> PeerId.ofText(text))
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.NOT_FOUND,
                    "The parameter %s does not match any known peer. Use a name or a peer id from /api/v1/workers."
                        .formatted(name)));
  }

  /** Parses a peer id, and rejects a malformed one with 400. */
  public static PeerId peerId(String text) {
    return PeerId.ofText(text)
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.INVALID_REQUEST,
                    text + " is not a peer id. Use an id from the list of members."));
  }

  /** Returns the values of a repeatable parameter. A single empty value means an empty list. */
  public static List<String> list(String @Nullable [] values) {
    return values == null || (values.length == 1 && values[0].isEmpty())
        ? List.of()
        : List.of(values);
  }

  /**
   * Parses {@code name=value} labels. Pass the raw parameter values, since Spring's binding splits
   * a single value at commas.
   */
  public static Map<String, String> labels(String @Nullable [] values) {
    Map<String, String> labels = new LinkedHashMap<>();
    for (String text : list(values)) {
      int split = text.indexOf('=');
      if (split < 1 || !Labels.isValid(text.substring(0, split), text.substring(split + 1))) {
        throw invalidParameter("label", "must be of the form name=value; it " + Labels.RULE);
      }
      String earlier = labels.put(text.substring(0, split), text.substring(split + 1));
      if (earlier != null || labels.size() > Labels.MAX_COUNT) {
        throw invalidParameter(
            "label",
            "must specify each label only once, and the maximum number of labels is "
                + Labels.MAX_COUNT);
      }
    }
    return labels;
  }

  /** Parses the {@code Last-Event-ID} header. Returns 0 if it is absent or empty. */
  public static int lastEventId(@Nullable String text) {
    long id =
        text == null || text.isEmpty()
            ? 0
            : text.matches("[0-9]{1,18}") ? Long.parseLong(text) : -1;
    if (id < 0 || id > Integer.MAX_VALUE) {
      throw ProblemException.invalidRequest(
          ValidationError.inHeader("Last-Event-ID", "must be the id of an event of this stream"));
    }
    return (int) id;
  }

  /** Returns a header's value, or null if it is absent. Repeated values are joined with commas. */
  public static @Nullable String header(HttpServletRequest request, String name) {
    List<String> values = Collections.list(request.getHeaders(name));
    return values.isEmpty() ? null : String.join(",", values);
  }

  public static @Nullable String idempotencyKey(@Nullable String text) {
    return text == null ? null : printable("Idempotency-Key", text, MAX_KEY_LENGTH);
  }

  /**
   * Identifies the client by its key name or token subject. If the API needs no key, uses the
   * header {@value #CLIENT_HEADER} instead, and falls back to the client's IP address.
   */
  public static String client(HttpServletRequest request) {
    String proven = request.getRemoteUser();
    if (proven != null && !proven.equals(Access.EVERYONE)) {
      return Client.isName(proven) ? proven : Digest.of(proven.getBytes(UTF_8)).hex();
    }
    String name = request.getHeader(CLIENT_HEADER);
    return name == null
        ? request.getRemoteAddr()
        : printable(CLIENT_HEADER, name, MAX_CLIENT_LENGTH);
  }

  /** Identifies the request's client for job access checks. */
  public static Caller caller(HttpServletRequest request) {
    if (!(request.getUserPrincipal() instanceof Authentication proven)) {
      return Caller.ANONYMOUS;
    }
    return AccessLevel.ADMIN.isGrantedTo(proven)
        ? Caller.ADMINISTRATOR
        : Caller.named(client(request));
  }

  private static String printable(String header, String text, int maxLength) {
    boolean visible = text.chars().allMatch(c -> c >= 0x20 && c < 0x7f);
    if (text.isBlank() || text.length() > maxLength || !visible) {
      throw ProblemException.invalidRequest(
          ValidationError.inHeader(
              header, "must be 1 to %s printable ASCII characters".formatted(maxLength)));
    }
    return text;
  }

  public static ProblemException invalidParameter(String parameter, String expected) {
    return ProblemException.invalidRequest(ValidationError.inParameter(parameter, expected));
  }
}
