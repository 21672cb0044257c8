package io.grapevine.storage.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The payloads of earlier builds, and today's forms of them. A batch could have a first line with
 * the members that all its items have in common, and a scrape could have {@code "render": false}.
 */
final class OldPayloads {
  private static final String COMMON_ITEMS = ListTypes.ITEMS + ";header=common";
  private static final WorkType SCRAPE = new WorkType("web-scrape");
  private static final JsonMapper JSON = JsonMapper.shared();

  /** Each removes an option that the requester may have added to the client's request. */
  private static final List<UnaryOperator<JobOptionsBuilder>> DEFAULTS =
      List.of(
          it -> it.timeout(null),
          it -> it.maxAttempts(null),
          it -> it.attemptTimeout(null),
          it -> it.backoff(null),
          it -> it.runAt(null));

  private OldPayloads() {}

  /** Returns a payload with today's media type, and with its bytes unchanged. */
  static Content relabelled(Content old) {
    return old.mediaType().equals(COMMON_ITEMS)
        ? new Content(ListTypes.ITEMS, old.bytes(), old.digest())
        : old;
  }

  /** Returns today's form of a payload. A large one is written into the scope. */
  static Content converted(WorkType type, Content old, FileFolder.Scope scope) throws IOException {
    Content list = relabelled(old);
    if (!list.mediaType().equals(ListTypes.ITEMS)) {
      return old.hasBlobs() || !old.isJson()
          ? old
          : Content.of(old.mediaType(), withoutRendering(type, old.bytes().array()));
    }
    ChildList items = new ChildList(list, type, 0);
    Child first = old.mediaType().equals(COMMON_ITEMS) ? items.next() : null;
    String common = first == null ? "{}" : first.payload().bytes().text();
    Blob body =
        scope.write(
            out -> {
              for (Child item; (item = items.next()) != null; ) {
                out.write(withoutRendering(type, joined(common, item.payload().bytes().text())));
                out.write('\n');
              }
            });
    return Content.of(ListTypes.ITEMS, body);
  }

  /**
   * Joins two JSON objects as text, so that each number keeps its digits. The text is spaced as the
   * client's is, since a repeated request matches its idempotency key only byte for byte.
   */
  private static byte[] joined(String common, String own) {
    String both;
    if (isEmptyObject(common) || isEmptyObject(own)) {
      both = isEmptyObject(common) ? own : common;
    } else {
      String comma = common.contains("\": ") ? ", " : ",";
      both = common.substring(0, common.length() - 1) + comma + own.substring(1);
    }
    return both.getBytes(UTF_8);
  }

  private static boolean isEmptyObject(String json) {
    return json.matches("\\{ *}");
  }

  static byte[] withoutRendering(WorkType type, byte[] payload) {
    try {
      if (type.equals(SCRAPE)
          && JSON.readTree(payload) instanceof ObjectNode request
          && request.path("render").asString("").equals("false")) {
        return JSON.writeValueAsBytes(request.without("render"));
      }
      return payload;
    } catch (JacksonException _) {
      return payload; // Its worker refuses it, as it would have before.
    }
  }

  /** Returns a batch's state, in which the next item to become a job is found in the new list. */
  static String stateFor(String state, WorkType type, Content list) throws IOException {
    ObjectNode parent = (ObjectNode) JSON.readTree(state);
    ChildList items = new ChildList(list, type, 0);
    for (int made = parent.path("made").asInt(0); made > 0; made--) {
      var _ = items.next();
    }
    return parent.has("offset") ? parent.put("offset", items.offset()).toString() : state;
  }

  /**
   * Returns each fingerprint that the job's idempotency key may have, with the one that the same
   * request has in today's form. The store does not say which options the client has left to their
   * defaults, so this lists all combinations.
   */
  static Map<Digest, Digest> fingerprints(JobSpec job, Content old, Content converted) {
    List<JobOptions> requests = new ArrayList<>();
    requests.add(job.options().toBuilder().declarable(null).build());
    for (UnaryOperator<JobOptionsBuilder> removal : DEFAULTS) {
      requests.addAll(requests.stream().map(it -> removal.apply(it.toBuilder()).build()).toList());
    }
    Map<Digest, Digest> fingerprints = new HashMap<>();
    for (JobOptions options : requests) {
      fingerprints.put(fingerprint(job, options, old), fingerprint(job, options, converted));
    }
    return fingerprints;
  }

  private static Digest fingerprint(JobSpec job, JobOptions options, Content payload) {
    var request = new JobRequest(job.type(), payload, options, job.client(), "any key");
    return request.key().orElseThrow().fingerprint();
  }
}
