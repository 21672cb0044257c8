package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Job;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.testing.JobStories;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;

class OpenApiContractTest extends RestTest {
  private static final Path COMMITTED = Path.of("openapi", "grapevine.yaml");

  @Test
  void committedContractEqualsTheServedOne() throws Exception {
    HttpResponse<String> response = get("/v3/api-docs.yaml");
    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).isEqualTo(Files.readString(COMMITTED, UTF_8));
  }

  @Test
  void yamlAndJsonHaveTheSameContent() {
    JsonNode yaml = JSON.valueToTree(new Yaml().load(Contract.yaml("/")));

    assertThat(yaml).isEqualTo(Contract.json("/"));
  }

  @Test
  void operationsHaveNamesAndProblems() throws Exception {
    List<String> names = new ArrayList<>();
    contract()
        .path("paths")
        .forEach(
            path ->
                path.forEach(
                    operation -> {
                      names.add(operation.path("operationId").asString(""));
                      assertThat(operation.path("summary").asString("")).isNotBlank();
                      assertThat(operation.path("tags")).hasSize(1);
                      assertThat(
                              Contract.resolve(operation.at("/responses/500"))
                                  .path("content")
                                  .propertyNames())
                          .containsExactly("application/problem+json");
                    }));

    assertThat(names).doesNotHaveDuplicates().doesNotContain("");
  }

  @Test
  void responsesNameEachTypeOfProblemWithItsStatus() throws Exception {
    Set<String> named = new TreeSet<>();
    for (JsonNode responses : contract().path("paths").findValues("responses")) {
      responses.forEachEntry(
          (status, response) ->
              Pattern.compile("`(.+?)`")
                  .matcher(Contract.resolve(response).path("description").asString())
                  .results()
                  .forEach(slug -> named.add(status + " " + slug.group(1))));
    }

    assertThat(named)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(ProblemType.values())
                .filter(type -> type != ProblemType.METHOD_NOT_ALLOWED) // Belongs to no call.
                .map(type -> type.status() + " " + type.slug())
                .toList());
  }

  @Test
  void problemsHaveValidExamples() throws Exception {
    for (JsonNode response : contract().requiredAt("/components/responses")) {
      assertValid(
          "Problem", response.requiredAt("/content/application~1problem+json/example").toString());
    }
  }

  @Test
  void successfulJsonAnswersHaveValidExamples() throws Exception {
    ContractSchemas schemas = ContractSchemas.ofContract();
    List<JsonNode> bodies =
        contract().path("paths").findValues("responses").stream()
            .flatMap(JsonNode::propertyStream)
            .filter(response -> response.getKey().startsWith("2"))
            .flatMap(
                response -> Contract.resolve(response.getValue()).path("content").propertyStream())
            .filter(content -> content.getKey().endsWith("json"))
            .map(Map.Entry::getValue)
            .toList();

    assertThat(bodies).isNotEmpty();
    for (JsonNode body : bodies) {
      String schema = body.at("/schema/$ref").asString("").replace("#/components/schemas/", "");
      assertThat(examplesOf(body)).as(body.toString()).isNotEmpty();
      if (!schema.isEmpty()) { // A payload or a result may be any JSON.
        assertThat(examplesOf(body))
            .allSatisfy(it -> assertThat(schemas.errors(schema, it.toString())).isEmpty());
      }
    }
  }

  /** The examples that Swagger UI shows: those of the body, or else that of its schema. */
  private static List<JsonNode> examplesOf(JsonNode body) {
    if (body.has("examples")) {
      return body.path("examples")
          .valueStream()
          .map(it -> Contract.resolve(it).required("value"))
          .toList();
    }
    JsonNode owner = body.has("example") ? body : Contract.resolve(body.path("schema"));
    return owner.optional("example").stream().toList();
  }

  @Test
  void jobBeginsWithItsIdTypeStatusAndResult() throws Exception {
    JsonNode submitted = json(submit("{\"type\":\"echo\",\"payload\":1}"));
    JsonNode read = json(get("/api/v1/jobs/" + submitted.path("id").asString()));
    JsonNode schema = contract().at("/components/schemas/Job");

    assertThat(List.of(submitted, read, schema.path("properties"), schema.path("example")))
        .allSatisfy(
            job -> assertThat(job.propertyNames()).startsWith("id", "type", "status", "result"));
  }

  @Test
  void jobExamplesAreValidAndAccepted() throws Exception {
    JsonNode examples =
        contract().at("/paths/~1api~1v1~1jobs/post/requestBody/content/application~1json/examples");

    assertThat(examples).isNotEmpty();
    for (JsonNode example : examples) {
      String body = example.path("value").toString();
      assertValid("JobSubmission", body);
      HttpResponse<String> response = submit(body);
      assertThat(response.statusCode()).as(body).isEqualTo(202);
      assertValid("Job", response.body());
    }
  }

  /**
   * Swagger UI fills in the example of a parameter and sends it with each example of a body. Prefer
   * changes only when the answer comes, and the examples of batches have their type in the query.
   */
  @Test
  void optionalParametersHaveNoExamples() throws Exception {
    Set<String> prefilled = new TreeSet<>();
    for (JsonNode parameters : contract().path("paths").findValues("parameters")) {
      parameters
          .valueStream()
          .map(Contract::resolve)
          .filter(parameter -> !parameter.path("required").asBoolean(false))
          .filter(
              parameter ->
                  Stream.of(parameter, Contract.resolve(parameter.path("schema")))
                      .anyMatch(node -> node.has("example") || node.has("examples")))
          .forEach(parameter -> prefilled.add(parameter.path("name").asString()));
    }

    assertThat(prefilled).containsExactly("Prefer", "type");
  }

  @Test
  void schemasRefuseWhatTheServiceRefuses() throws Exception {
    assertThat(errors("JobSubmission", "{\"type\":\"echo\",\"payload\":1}")).isEmpty();
    assertThat(errors("JobSubmission", "{\"type\":\"echo\"}")).isNotEmpty();
    assertThat(errors("JobSubmission", "{\"type\":\"echo\",\"payload\":1,\"x\":1}")).isNotEmpty();
    assertThat(errors("BatchSubmission", "{\"type\":\"echo\",\"items\":[1,{}]}")).isEmpty();
    assertThat(errors("BatchSubmission", "{\"type\":\"echo\",\"items\":[]}")).isNotEmpty();
  }

  /** Generated clients reject a value that a plain enum does not list. */
  @Test
  void enumsAreClosedOnlyInRequests() throws Exception {
    assertThat(
            contract()
                .at("/components/schemas")
                .propertyStream()
                .filter(schema -> schema.getValue().findValue("enum") != null)
                .map(Map.Entry::getKey))
        .containsExactlyInAnyOrder("JobSubmission", "Requirement");
  }

  /** Generators take members with a default for required. */
  @Test
  void optionalMembersAreOptionalToGenerators() throws Exception {
    JsonNode schema = contract().at("/components/schemas/JobSubmission");

    assertThat(schema.path("required").valueStream().map(JsonNode::asString))
        .containsExactly("type");
    assertThat(schema.path("properties").findValues("default")).isEmpty();
  }

  @Test
  void answersFitTheirSchemas() throws Exception {
    Job done = service.given("echo", "1", Map.of("a", "b"));
    JobStories.start(service, done);
    JobStories.failOver(service, done);
    JobStories.deliver(service, done, 2, "application/json", "{\"n\":1}");
    Job refused = service.given("echo", "1", Map.of());
    JobStories.fail(service, refused);

    assertValid("Job", get("/api/v1/jobs/" + done.id()).body());
    assertValid("Job", get("/api/v1/jobs/" + refused.id()).body());
    assertValid("JobPage", get("/api/v1/jobs").body());
    assertValid("EventPage", get("/api/v1/jobs/" + done.id() + "/events").body());
    assertValid("EventPage", get("/api/v1/jobs/" + refused.id() + "/events").body());
    assertValid("WorkTypePage", get("/api/v1/work-types").body());
    assertValid("WorkerPage", get("/api/v1/workers").body());
    assertValid("OutcomePage", get("/api/v1/outcomes").body());
    assertValid("Network", get("/api/v1/network").body());
    assertValid("ProblemKind", get("/problems/not-found").body());
    assertValid("Problem", submit("{\"x\":1}").body());
  }

  @ParameterizedTest
  @ValueSource(strings = {"/swagger-ui.html", "/swagger-ui/index.html"})
  void swaggerUiIsServed(String path) throws Exception {
    HttpResponse<String> response = get(path);
    if (response.statusCode() == 302) {
      response = get(header(response, "Location"));
    }

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).contains("swagger-ui");
  }

  private JsonNode contract() throws Exception {
    return Contract.json("/");
  }

  private void assertValid(String schema, String json) {
    assertThat(errors(schema, json)).as(json).isEmpty();
  }

  private List<String> errors(String schema, String json) {
    try {
      return new ContractSchemas(contract().toString()).errors(schema, json);
    } catch (Exception unreadable) {
      throw new AssertionError("cannot read the contract", unreadable);
    }
  }
}
