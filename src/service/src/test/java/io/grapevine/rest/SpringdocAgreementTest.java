package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springdoc.core.utils.SpringDocUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpEntity;
import org.springframework.test.context.TestPropertySource;
import org.springframework.util.MultiValueMap;
import tools.jackson.databind.JsonNode;

/**
 * Lets Springdoc describe the controllers, and compares its calls, parameters, bodies and
 * constraints with the contract.
 */
@Tag("slow")
@TestPropertySource(
    properties = {
      "springdoc.api-docs.enabled=true",
      "springdoc.api-docs.path=/generated",
      "springdoc.use-fqn=true",
      "springdoc.paths-to-match=/api/v1/**,/problems/**"
    })
class SpringdocAgreementTest extends RestTest {
  private static final JsonNode CONTRACT = Contract.json("/");
  private final SoftAssertions softly = new SoftAssertions();
  private JsonNode generated = JSON.nullNode();

  @Autowired List<ArgumentResolver<?>> resolvers;

  @BeforeEach
  void generate() throws Exception {
    resolvers.forEach(it -> SpringDocUtils.getConfig().addRequestWrapperToIgnore(it.type()));
    SpringDocUtils.getConfig().addRequestWrapperToIgnore(MultiValueMap.class, HttpEntity.class);
    List.of(Digest.class, JobId.class, PeerId.class, WorkType.class, Duration.class, ZoneId.class)
        .forEach(it -> SpringDocUtils.getConfig().replaceWithClass(it, String.class));
    generated = json(get("/generated"));
  }

  @Test
  void callsAreThoseOfTheContract() {
    assertThat(calls(generated).keySet()).containsExactlyElementsOf(calls(CONTRACT).keySet());
  }

  @Test
  void parametersAreInTheContract() {
    calls(generated)
        .forEach(
            (call, operation) -> {
              List<JsonNode> described =
                  calls(CONTRACT)
                      .getOrDefault(call, JSON.missingNode())
                      .path("parameters")
                      .valueStream()
                      .map(Contract::resolve)
                      .toList();
              for (JsonNode parameter : operation.path("parameters")) {
                // ContractAgreementTest takes apart the records that stand for several parameters.
                if (!parameter.path("schema").has("$ref")
                    && !parameter.path("name").asString().matches("Accept|Authorization|Range")) {
                  softly
                      .assertThat(described)
                      .as(call)
                      .map(it -> it.path("name"))
                      .contains(parameter.path("name"));
                }
              }
            });
    softly.assertAll();
  }

  @Test
  void bodiesHaveTheMembersAndLimitsOfTheContract() {
    String body = "/requestBody/content/application~1json/schema";
    Map<String, JsonNode> bound = calls(generated);
    bound.values().removeIf(operation -> !operation.at(body).has("$ref"));
    bound.forEach(
        (call, operation) ->
            compare(
                call + " ",
                operation.at(body),
                calls(CONTRACT).getOrDefault(call, JSON.missingNode()).at(body)));

    assertThat(bound)
        .containsKeys(
            "post /api/v1/jobs/bulk", "put /api/v1/queues/{type}", "put /api/v1/schedules/{name}");
    softly.assertAll();
  }

  private void compare(String place, JsonNode ofCode, JsonNode ofContract) {
    JsonNode seen = resolve(ofCode, generated);
    JsonNode described = resolve(ofContract, CONTRACT);
    for (String limit : List.of("minimum", "maximum", "maxItems", "maxLength", "enum")) {
      if (seen.has(limit)) {
        softly.assertThat(described.path(limit)).as(place + " " + limit).isEqualTo(seen.get(limit));
      }
    }
    if (seen.has("items")) {
      compare(place + "/*", seen.get("items"), described.path("items"));
    }
    if (described.has("properties")) {
      softly
          .assertThat(seen.path("properties").propertyNames())
          .as(place)
          .filteredOn(name -> !name.equals("submittedAt"))
          .containsExactlyInAnyOrderElementsOf(described.path("properties").propertyNames());
      softly
          .assertThat(seen.path("required").values())
          .as(place + " requires")
          .containsExactlyInAnyOrderElementsOf(described.path("required").values());
      described
          .path("properties")
          .forEachEntry(
              (name, member) ->
                  compare(place + "/" + name, seen.path("properties").path(name), member));
    }
  }

  /** Follows references, and leaves out the alternative null. */
  private static JsonNode resolve(JsonNode schema, JsonNode document) {
    JsonNode first =
        schema.has("properties")
            ? schema
            : schema.has("anyOf")
                ? schema.at("/anyOf/0")
                : schema.has("oneOf") ? schema.at("/oneOf/0") : schema;
    return first.has("$ref") ? document.at(first.path("$ref").asString().substring(1)) : first;
  }

  private static Map<String, JsonNode> calls(JsonNode document) {
    Map<String, JsonNode> calls = new TreeMap<>();
    document
        .path("paths")
        .forEachEntry(
            (path, item) ->
                item.forEachEntry(
                    (method, operation) -> calls.put(method + " " + path, operation)));
    return calls;
  }
}
