package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.Contract;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.OptionsView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationError;
import io.grapevine.work.runner.JsonSchema;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Component;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the jobs and batches that clients submit. The schema of the contract checks the options,
 * and {@link OptionsView} what a schema cannot say, so that one response names all errors. The
 * schema never sees the payload, which is kept as it was sent.
 */
@Component
final class SubmissionReader {
  /** Longest text of one option; 32 labels or 64 workers of full length are shorter. */
  private static final int MAX_OPTION_LENGTH = 1 << 17;

  /**
   * The heap needed to parse a batch, as a multiple of its size: two for the decoded text, and two
   * for copies of its lines.
   */
  private static final int BATCH_COPIES = 4;

  /**
   * The heap needed to parse a body into a tree, as a multiple of its size. It covers the character
   * buffer, the text, the values and their encoded bytes.
   */
  private static final int TREE_COPIES = 7;

  private static final int MAX_MEDIA_TYPE_LENGTH = 255;

  private static final String BULK_SIZE =
      "must be a list of 1 to %s jobs".formatted(BulkSubmission.MAX_JOBS);

  private static final Set<String> OPTIONS =
      Arrays.stream(OptionsView.class.getRecordComponents())
          .map(RecordComponent::getName)
          .collect(Collectors.toUnmodifiableSet());

  private final JsonSchema schema = Contract.schema("JobSubmission");
  private final PeerNames names;

  /** Reads an example, so that the first client does not wait until the classes are loaded. */
  SubmissionReader(PeerNames names) {
    this.names = names;
    job("{\"type\":\"echo\",\"payload\":{},\"timeout\":\"PT10S\"}".getBytes(UTF_8), "", null);
  }

  /**
   * Reads a job of any size.
   *
   * @throws ProblemException if the body is not a job
   */
  JobRequest job(Bytes body, String client, @Nullable String idempotencyKey) throws IOException {
    if (body.source() == null) {
      return job(body.array(), client, idempotencyKey);
    }
    LargeJob parts = LargeJob.of(body);
    JobRequest job = job(parts.options().array(), client, idempotencyKey);
    if (job.options().payloadFrom() != null) {
      return job;
    }
    Content payload = Content.of(Content.JSON, parts.payload(), () -> {});
    return new JobRequest(job.type(), payload, job.options(), client, idempotencyKey);
  }

  /**
   * Reads a job. Response-only members are ignored, so that a client can send a job again as it was
   * shown.
   *
   * @throws ProblemException if the body is not a job
   */
  JobRequest job(byte[] body, String client, @Nullable String idempotencyKey) {
    return jobAt("", body, client, idempotencyKey);
  }

  /**
   * Reads the jobs of a bulk submission. Each gets the idempotency key of the call.
   *
   * @throws ProblemException if the body is not a list of jobs, or one of them is wrong
   */
  List<JobRequest> jobs(byte[] body, String client, @Nullable String idempotencyKey) {
    try (var _ = reserveFor(body, BATCH_COPIES, 0)) {
      Map<String, String> members = JsonBody.membersWithJobs(body);
      String list = members.remove("jobs");
      if (!members.isEmpty()) {
        throw invalid("", "must have only the member jobs");
      }
      List<JobRequest> jobs = new ArrayList<>();
      if (list != null && list.startsWith("[")) {
        JsonBody.forEachElement(
            list, job -> jobs.add(element(jobs.size(), job, client, idempotencyKey)));
      }
      if (jobs.isEmpty()) {
        throw invalid("/jobs", BULK_SIZE);
      }
      return jobs;
    }
  }

  private JobRequest element(int index, String job, String client, @Nullable String key) {
    String pointer = "/jobs/" + index;
    if (index == BulkSubmission.MAX_JOBS) {
      throw invalid("/jobs", BULK_SIZE);
    }
    if (!job.startsWith("{")) {
      throw invalid(pointer, "must be a job, which is an object");
    }
    try {
      return jobAt(pointer, job.getBytes(UTF_8), client, key);
    } catch (ProblemException problem) {
      throw problem.type() == ProblemType.MALFORMED_JSON
          ? invalid(pointer, "is malformed: " + problem.detail())
          : problem;
    }
  }

  private static ProblemException invalid(String pointer, String detail) {
    return ValidationErrors.invalidJob("", List.of(new PayloadError(pointer, detail)));
  }

  /**
   * Reads a job that is a member of a larger body.
   *
   * @param pointer to that member, for the errors
   */
  JobRequest jobAt(String pointer, byte[] body, String client, @Nullable String idempotencyKey) {
    Map<String, String> members = JsonBody.members(body);
    String payload = members.getOrDefault("payload", "null");
    String objection = JsonBody.objection(payload);
    if (objection != null) {
      throw JsonBody.malformed("The payload " + objection, null);
    }
    ObjectNode options = JsonBody.VALUES.createObjectNode();
    members.forEach(
        (name, value) -> {
          if (name.equals("type") || OPTIONS.contains(name)) {
            setOption(options, name, option(pointer, name, value));
          } else if (name.equals("payload")
              || !(JobView.MEMBERS.contains(name) || name.equals("duplicate"))) {
            options.put(name, true);
          }
        });
    if (members.containsKey("submittedAt") && options.has("runAt")) {
      // An answer shows a delay together with the time that followed from it.
      options.remove("delay");
    }
    boolean isChained = options.has("payloadFrom");
    if (isChained && !payload.equals("null")) {
      throw invalid(pointer + "/payload", "must be left out if the job has payloadFrom");
    }
    return request(
        options,
        isChained ? JobRequest.PENDING_PAYLOAD : Content.of(Content.JSON, payload.getBytes(UTF_8)),
        client,
        idempotencyKey,
        errors -> ValidationErrors.invalidJob(pointer, errors));
  }

  /**
   * Reads a job whose body is its payload, and whose options are in the query.
   *
   * @throws ProblemException if an option or the media type is wrong, or JSON is malformed
   */
  JobRequest rawJob(WorkType type, SubmissionParameters query, Bytes body) throws IOException {
    String mediaType =
        Objects.requireNonNullElse(query.contentType(), MediaType.APPLICATION_OCTET_STREAM_VALUE);
    if (mediaType.length() > MAX_MEDIA_TYPE_LENGTH
        || !mediaType.matches("[\\w.+-]+/[\\w.+-]+( *;[ -~]*)?")) {
      throw ProblemException.of(
          ProblemType.UNSUPPORTED_MEDIA_TYPE,
          "The Content-Type must be a media type such as application/pdf.");
    }
    if (Content.isJson(mediaType)) {
      LargeJob.checkValue(body);
    }
    ObjectNode options = options(query, type.name());
    Optional.ofNullable(query.first("uniqueKey")).ifPresent(key -> options.put("uniqueKey", key));
    Content payload = Content.of(ListTypes.plainMediaType(mediaType), body, () -> {});
    return request(
        options, payload, query.client(), query.idempotencyKey(), SubmissionReader::invalidQuery);
  }

  /**
   * Reads a job with live delivery.
   *
   * @throws ProblemException if the body is not a job, or must not run twice
   */
  JobRequest liveJob(Bytes body, String client) throws IOException {
    JobRequest job = job(body, client, null);
    if (job.options().delivery() == Delivery.AT_MOST_ONCE) {
      throw ValidationErrors.invalidJob(
          "",
          List.of(
              new PayloadError(
                  "/delivery",
                  "must be left out: until the first output, a live job may run twice")));
    }
    return new JobRequest(
        job.type(),
        job.payload(),
        job.options().toBuilder().delivery(Delivery.LIVE).build(),
        client,
        null);
  }

  /**
   * Reads a batch, whose options are in the query.
   *
   * @throws ProblemException if an item or an option is wrong
   */
  JobRequest batch(SubmissionParameters query, byte[] body) {
    // Spring accepts an empty body of any type, also without one.
    BatchItems items;
    try (var _ = reserveFor(body, BATCH_COPIES, 0)) {
      items =
          body.length > 0 && query.hasContentType(MediaType.APPLICATION_JSON)
              ? BatchItems.ofDocument(body)
              : BatchItems.ofLines(body);
    }
    ObjectNode options = options(query, items.type());
    if (items.type() != null && !items.type().equals(options.path("type").asString())) {
      throw ProblemException.invalidRequest(
          ValidationError.inParameter("type", "must not differ from the type in the body"));
    }
    return request(
        options,
        items.content(),
        query.client(),
        query.idempotencyKey(),
        SubmissionReader::invalidQuery);
  }

  /**
   * Reads a batch of a {@link BatchKind}. Its options are in the query.
   *
   * @param parser converts the body into the payload; enough memory is reserved for it to build a
   *     JSON tree
   * @throws ProblemException if the body or an option is wrong
   */
  JobRequest batch(
      SubmissionParameters query, byte[] body, WorkType type, Function<byte[], Content> parser) {
    Content items;
    try (var _ = reserveFor(body, TREE_COPIES, treeSize(body))) {
      items = parser.apply(body);
    }
    return fromQuery(query, type.name(), items);
  }

  /**
   * Reads a request whose options are in the query.
   *
   * @param type absent if the query has to name it
   */
  JobRequest fromQuery(SubmissionParameters query, @Nullable String type, Content payload) {
    return request(
        options(query, type),
        payload,
        query.client(),
        query.idempotencyKey(),
        SubmissionReader::invalidQuery);
  }

  /** Estimates the overhead of a body's parsed values in bytes, by counting their delimiters. */
  private static long treeSize(byte[] body) {
    return 100
        * IntStream.range(0, body.length).filter(at -> "\r\n,[{".indexOf(body[at]) >= 0).count();
  }

  private static HeapBudget.Reserved reserveFor(byte[] body, int copies, long more) {
    return HeapBudget.PARSING.reserve(
        body.length > Bytes.MAX_PIECE ? copies * (long) body.length + more : 0);
  }

  /**
   * Converts the query parameters into the JSON form of a job, so that the same schema validates
   * them.
   */
  private static ObjectNode options(SubmissionParameters query, @Nullable String type) {
    ObjectNode options = JsonBody.VALUES.createObjectNode().put("payload", true);
    Optional.ofNullable(query.first("type"))
        .or(() -> Optional.ofNullable(type))
        .ifPresent(name -> options.put("type", name));
    for (String name : OptionsView.IN_QUERY) {
      String text = query.first(name);
      if (text != null) {
        options.put(name, text);
      }
    }
    for (String name : List.of("maxAttempts", "concurrencyLimit")) {
      String number = query.first(name);
      if (number != null && number.matches("[0-9]{1,9}")) {
        options.put(name, Integer.parseInt(number));
      } else if (number != null) {
        options.put(name, number);
      }
    }
    for (String name : List.of("requirements", "backoff")) {
      String json = query.first(name);
      if (json != null) {
        try {
          setOption(options, name, JsonBody.VALUES.readValue(json, JsonNode.class));
        } catch (JacksonException notJson) {
          options.put(name, json);
        }
      }
    }
    Map<String, String> labels = Parameters.labels(query.all("label"));
    options.set("labels", JsonBody.VALUES.valueToTree(labels));
    List<String> workers = Parameters.list(query.all("worker"));
    options.set("workers", JsonBody.VALUES.valueToTree(workers));
    List<String> readers = Parameters.list(query.all("reader"));
    options.set("readers", JsonBody.VALUES.valueToTree(readers));
    for (String name : List.of("after", "afterAny")) {
      options.set(name, JsonBody.VALUES.valueToTree(Parameters.list(query.all(name))));
    }
    return options;
  }

  private static JsonNode option(String pointer, String name, String json) {
    if (json.length() > MAX_OPTION_LENGTH) {
      throw ValidationErrors.invalidJob(
          pointer, List.of(new PayloadError("/" + name, "is too long for a job")));
    }
    try {
      return JsonBody.VALUES.readTree(json);
    } catch (JacksonException malformed) {
      throw JsonBody.malformed("The value of " + name + " has a member twice", null);
    }
  }

  /**
   * Sets an option. A null value counts as absent, also inside {@code requirements} and {@code
   * backoff}.
   */
  private static void setOption(ObjectNode options, String name, JsonNode value) {
    if (List.of("requirements", "backoff").contains(name) && value instanceof ObjectNode members) {
      members.removeIf(JsonNode::isNull);
    }
    if (!value.isNull()) {
      options.set(name, value);
    }
  }

  private JobRequest request(
      ObjectNode options,
      Content payload,
      String client,
      @Nullable String idempotencyKey,
      Function<List<PayloadError>, ProblemException> problem) {
    List<PayloadError> errors = new ArrayList<>(schema.check(options));
    for (PayloadError error : errors) {
      options.remove(optionOf(error));
    }
    if (!options.has("payload") && !JobRequest.PENDING_PAYLOAD.equals(payload)) {
      errors.add(
          new PayloadError("/payload", "is required: the input of the work type, any JSON value"));
    }
    JsonNode type = options.path("type");
    JobOptions read =
        JsonBody.VALUES
            .readerFor(OptionsView.class)
            .<OptionsView>readValue(options)
            .read(names, errors);
    if (!errors.isEmpty()) {
      throw problem.apply(errors);
    }
    return new JobRequest(new WorkType(type.asString()), payload, read, client, idempotencyKey);
  }

  /**
   * Reports errors by query parameter. Errors inside {@code requirements} keep their JSON pointers,
   * since that parameter is JSON.
   */
  private static ProblemException invalidQuery(List<PayloadError> errors) {
    if (errors.stream().anyMatch(error -> error.pointer().startsWith("/requirements/"))) {
      return ValidationErrors.invalidJob("", errors);
    }
    return ProblemException.invalidRequest(
        errors.stream()
            .map(
                error ->
                    switch (optionOf(error)) {
                      case "labels" -> ValidationError.inParameter("label", error.detail());
                      case "workers" -> ValidationError.inParameter("worker", error.detail());
                      case "readers" -> ValidationError.inParameter("reader", error.detail());
                      case String name -> ValidationError.inParameter(name, error.detail());
                    })
            .toList());
  }

  private static String optionOf(PayloadError error) {
    return String.valueOf(JsonPointer.compile(error.pointer()).getMatchingProperty());
  }
}
