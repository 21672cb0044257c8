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
  /** The number of items on a page if the client names no limit. */
  public static final String LIMIT_DEFAULT = "50";

  /** The most items on a page. */
  public static final int MAX_LIMIT = 1_000;

  private static final int MAX_KEY_LENGTH = 255;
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
            ? ("This peer has no %s %s for this client. It belongs to another client, it ended"
                    + " longer ago than jobs are kept, or another peer accepted it.")
                .formatted(what, id)
            : "The id of a %s is a UUID. Take it from the answer to the submission."
                .formatted(what));
  }

  /**
   * A peer by its id, or by a name that only one known peer has. An unknown name is answered with
   * 404, not with 400: the request is well-formed, and will be right once that peer has joined.
   */
  public static @Nullable PeerId peer(String name, @Nullable String text, PeerNames names) {
    if (text == null) {
      return null;
    }
    List<PeerId> bearers = names.bearers(text);
    if (bearers.size() > 1) {
      throw wrong(name, "must be a peer id, since several peers have this name: " + bearers);
    }
    return bearers.stream()
        .findFirst()
        .or(() -> PeerId.ofText(text))
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.NOT_FOUND,
                    "The parameter %s names no known peer. Use a name or a peer id from /api/v1/workers."
                        .formatted(name)));
  }

  /** The id of a member in a path or a body. */
  public static PeerId peerId(String text) {
    return PeerId.ofText(text)
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.INVALID_REQUEST,
                    text + " is not a peer id. Take one from the list of members."));
  }

  /**
   * The values of a parameter that may be repeated; clients send an empty list as one empty value.
   */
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
        throw wrong("label", "must be of the form name=value; it " + Labels.RULE);
      }
      String earlier = labels.put(text.substring(0, split), text.substring(split + 1));
      if (earlier != null || labels.size() > Labels.MAX_COUNT) {
        throw wrong("label", "must name each label once, and at most " + Labels.MAX_COUNT);
      }
    }
    return labels;
  }

  /** Number of the last event that the client has; 0 if it has none. */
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

  /** A header, with commas between its values if it is repeated; null if it is absent. */
  public static @Nullable String header(HttpServletRequest request, String name) {
    List<String> values = Collections.list(request.getHeaders(name));
    return values.isEmpty() ? null : String.join(",", values);
  }

  public static @Nullable String idempotencyKey(@Nullable String text) {
    return text == null ? null : printable("Idempotency-Key", text, MAX_KEY_LENGTH);
  }

  /**
   * Identifies the client by the name of its key or the subject of its token. If the API needs no
   * key, the given header identifies it, or else its IP address.
   *
   * @param header the name of that header; empty to use none
   */
  public static String client(HttpServletRequest request, String header) {
    String proven = request.getRemoteUser();
    if (proven != null && !proven.equals(Access.EVERYONE)) {
      return Client.isName(proven) ? proven : Digest.of(proven.getBytes(UTF_8)).hex();
    }
    String name = header.isEmpty() ? null : request.getHeader(header);
    return name == null ? request.getRemoteAddr() : printable(header, name, MAX_CLIENT_LENGTH);
  }

  /** Identifies the client of a call for the access rule of jobs. */
  public static Caller caller(HttpServletRequest request) {
    if (!(request.getUserPrincipal() instanceof Authentication proven)) {
      return Caller.ANONYMOUS;
    }
    return AccessLevel.ADMIN.isGrantedTo(proven)
        ? Caller.ADMINISTRATOR
        : Caller.named(client(request, ""));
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

  public static ProblemException wrong(String parameter, String expected) {
    return ProblemException.invalidRequest(ValidationError.inParameter(parameter, expected));
  }
}
