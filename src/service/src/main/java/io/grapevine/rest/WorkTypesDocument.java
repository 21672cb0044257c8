package io.grapevine.rest;

import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.http.MediaType;
import org.springframework.util.StringUtils;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds an OpenAPI document with one operation per work type. Each operation is the contract's
 * {@code submitRawJob}, specialized with that type's payload schema. Schemas and descriptions from
 * workers are untrusted, so they pass through {@link SafeSchema}.
 */
final class WorkTypesDocument {
  private static final String SUBMIT = "/api/v1/queues/{type}/jobs";
  private static final List<String> READS =
      List.of("/api/v1/jobs/{id}", "/api/v1/jobs/{id}/result", "/api/v1/jobs/{id}/files/{digest}");
  private static final Set<String> OPTIONS = Set.of("Prefer", "Idempotency-Key", "attemptTimeout");

  /** The most common HTTP status codes. The full contract lists all of them. */
  private static final Set<String> STATUSES =
      Set.of("200", "202", "400", "401", "404", "409", "410", "429");

  /** The job fields that a submitter needs to get the result. */
  private static final Set<String> JOB_MEMBERS =
      Set.of("id", "type", "status", "waitsFor", "finishedAt", "error", "failure", "result");

  private final JsonNode contract;
  private final ObjectNode document = JsonMapper.shared().createObjectNode();
  private final Set<String> names = new HashSet<>();

  private WorkTypesDocument(JsonNode contract) {
    this.contract = contract;
  }

  static JsonNode of(List<WorkTypeDescription> types, JsonNode contract) {
    return new WorkTypesDocument(contract).build(types);
  }

  private JsonNode build(List<WorkTypeDescription> types) {
    document.set("openapi", contract.get("openapi"));
    document
        .putObject("info")
        .put("title", "Work types")
        .put(
            "description",
            "The work types that machines in this network offer, or have offered since this peer"
                + " started. If a job has not finished, the response is 202. Fetch its result later"
                + " by its id.")
        .set("version", contract.at("/info/version"));
    document.set("servers", contract.get("servers"));
    ObjectNode paths = document.putObject("paths");
    types.forEach(
        type ->
            paths
                .putObject(SUBMIT.replace("{type}", type.type().name()))
                .set("post", operationOf(type)));
    for (String path : READS) {
      ObjectNode read = (ObjectNode) contract.path("paths").path(path).get("get").deepCopy();
      read.withObjectProperty("responses").retain(STATUSES).remove("400");
      // A client that accepts this media type would get a response that does not match the schemas.
      read.withObject("/responses/200/content").remove("application/vnd.grapevine.files+json");
      paths.putObject(path).set("get", read);
    }
    ObjectNode components = document.withObjectProperty("components");
    components.set("securitySchemes", contract.at("/components/securitySchemes"));
    addComponentsOf(document);
    return document;
  }

  private void addComponentsOf(JsonNode node) {
    for (String reference : node.findValuesAsString("$ref")) {
      JsonPointer place = JsonPointer.compile(reference.substring(1));
      if (document.at(place).isMissingNode()) {
        document
            .withObject(place.head())
            .set(place.last().getMatchingProperty(), contract.at(place));
        addComponentsOf(contract.at(place));
      }
    }
  }

  private ObjectNode operationOf(WorkTypeDescription type) {
    JsonNode general = contract.path("paths").path(SUBMIT).path("post");
    ObjectNode schema = SafeSchema.of(type.payloadSchema());
    String name = nameOf(type.type());
    ObjectNode operation = document.objectNode().put("operationId", "submit" + name);
    operation.putArray("tags").add("work");
    operation
        .put("summary", type.type().name())
        .put("description", SafeSchema.plainText(type.description()));
    operation.set("security", general.get("security"));
    operation
        .putArray("parameters")
        .addAll(
            general
                .path("parameters")
                .valueStream()
                .filter(it -> OPTIONS.contains(Contract.resolve(it).path("name").asString()))
                .toList());
    ObjectNode body = operation.putObject("requestBody").put("required", true);
    if (hasFiles(schema)) {
      addForm(body, schema);
    } else {
      addJson(body, schema, type, name);
    }
    ObjectNode responses = (ObjectNode) general.get("responses").deepCopy();
    responses.retain(STATUSES).remove("409");
    ObjectNode result = SafeSchema.ofResult(type.resultSchema());
    if (result.has("type")) {
      ObjectNode job = jobWith(result, name);
      responses.withObject("/200/content/application~1json").set("schema", job);
      responses.withObject("/202/content/application~1json").set("schema", job);
    }
    return operation.set("responses", responses);
  }

  /**
   * Returns a job schema with a typed {@code result.json}. The job schema is copied rather than
   * extended, because generators disagree on how allOf overrides a property.
   */
  private ObjectNode jobWith(ObjectNode result, String name) {
    ObjectNode output = (ObjectNode) contract.at("/components/schemas/Result").deepCopy();
    output.withObjectProperty("properties").set("json", orNull(component(name + "Result", result)));
    ObjectNode job = (ObjectNode) contract.at("/components/schemas/Job").deepCopy();
    job.put("description", "The main fields of a job. See getJob for the other fields.");
    job.remove(List.of("example", "examples"));
    job.withObjectProperty("properties")
        .retain(JOB_MEMBERS)
        .set("result", orNull(component(name + "Output", output)));
    job.withArrayProperty("required").removeIf(it -> !JOB_MEMBERS.contains(it.asString()));
    return component(name + "Job", job);
  }

  /** Adds a named schema, and returns a reference to it. */
  private ObjectNode component(String name, ObjectNode schema) {
    document.withObject("/components/schemas").set(name, schema);
    return document.objectNode().put("$ref", "#/components/schemas/" + name);
  }

  private ObjectNode orNull(ObjectNode schema) {
    ObjectNode either = document.objectNode();
    either.putArray("anyOf").add(schema).addObject().put("type", "null");
    return either;
  }

  /**
   * Returns a unique base for a work type's schema and operation names, such as {@code WebScrape}
   * for {@code web-scrape}.
   */
  private String nameOf(WorkType type) {
    String plain =
        Stream.of(type.name().split("[.-]", -1))
            .map(StringUtils::capitalize)
            .collect(Collectors.joining());
    String name = plain;
    for (int number = 2;
        isInContract(name) || !names.add(name.toLowerCase(Locale.ROOT));
        number++) {
      name = plain + number;
    }
    return name;
  }

  private boolean isInContract(String name) {
    return Stream.of("Job", "Output", "Payload", "Result")
        .anyMatch(it -> contract.at("/components/schemas").has(name + it));
  }

  private static void addJson(
      ObjectNode body, ObjectNode schema, WorkTypeDescription type, String name) {
    ObjectNode content = body.putObject("content");
    ObjectNode json = content.putObject(Content.JSON).set("schema", schema);
    exampleOf(type).ifPresent(it -> json.set("example", it));
    if (schema.has("properties") || schema.has("anyOf")) {
      // Set a title, because the class name that a generator would derive collides with another
      // generated class.
      schema.put("title", name + "Payload");
    } else if (!schema.has("type")) {
      // Offer binary rather than a form as the second media type. With a form, a generated Java
      // client would not compile.
      content.putObject(Content.BINARY).set("schema", SafeSchema.file());
    }
  }

  /**
   * Returns the type's example, unless it contains a key such as {@code $ref}, which Swagger UI
   * would resolve even inside an example.
   */
  private static Optional<JsonNode> exampleOf(WorkTypeDescription type) {
    return Optional.ofNullable(type.example())
        .map(JsonMapper.shared()::readTree)
        .filter(it -> Stream.of("\"$", "\"__", "\"allOf\"").noneMatch(it.toString()::contains));
  }

  /** A payload that is only a file or a list of files becomes the field {@code file}. */
  private void addForm(ObjectNode body, ObjectNode payload) {
    ObjectNode schema = payload;
    if (!payload.has("properties")) {
      schema = document.objectNode().put("type", "object");
      schema.putObject("properties").set("file", payload);
      schema.putArray("required").add("file");
    }
    ObjectNode form =
        body.withObjectProperty("content")
            .putObject(MediaType.MULTIPART_FORM_DATA_VALUE)
            .set("schema", schema);
    for (Map.Entry<String, JsonNode> field : schema.path("properties").properties()) {
      ObjectNode value = (ObjectNode) field.getValue();
      if (!hasFiles(value)) {
        keepAsText(value.has("items") ? (ObjectNode) value.get("items") : value);
        if (value.has("items")) {
          // Send each element as a separate field. Swagger UI would otherwise join them with
          // commas.
          form.withObjectProperty("encoding")
              .putObject(field.getKey())
              .put("style", "form")
              .put("explode", true);
        }
      } else if (!SafeSchema.isFile(value) && !SafeSchema.isFile(value.path("items"))) {
        body.put(
            "description",
            "This payload has files within nested values, which these fields cannot send. Use a"
                + " client, or the flat form of submitRawJob.");
      }
    }
  }

  /**
   * Moves a string field's format into its description. For a format such as {@code date}, a
   * generated client would send a typed value as JSON, but a form field must be plain text.
   */
  private static void keepAsText(ObjectNode field) {
    if (field.path("type").asString("").equals("string") && field.has("format")) {
      String note = "Format: %s.".formatted(field.remove("format").asString());
      field.put("description", (note + " " + field.path("description").asString("")).strip());
    }
  }

  private static boolean hasFiles(JsonNode schema) {
    return SafeSchema.isFile(schema) || schema.valueStream().anyMatch(WorkTypesDocument::hasFiles);
  }
}
