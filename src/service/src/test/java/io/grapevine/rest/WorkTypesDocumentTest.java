package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.WorkType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class WorkTypesDocumentTest {
  private static final String FORM = "/requestBody/content/multipart~1form-data";
  private static final String JSON = "/requestBody/content/application~1json";

  @Test
  void typeWithFilesTakesAFormWithItsFieldsAndFewOptions() {
    String schema =
        """
        {"properties":{"video":{"format":"path"},"tags":{"type":"array"},"due":{"type":"string","format":"date"}}}\
        """;

    JsonNode stamp = operation(document(type("stamp", schema, null)), "stamp");

    assertThat(stamp.at("/requestBody/content")).hasSize(1);
    assertThat(stamp.at(FORM + "/schema/properties/video")).isEqualTo(SafeSchema.file());
    assertThat(stamp.at(FORM + "/schema/properties/due"))
        .hasToString("{\"type\":\"string\",\"description\":\"Format: date.\"}");
    assertThat(stamp.at(FORM + "/encoding/tags/explode").asBoolean()).isTrue();
    assertThat(stamp.path("description").asString()).doesNotContain("<script>");
    assertThat(stamp.path("parameters"))
        .extracting(it -> Contract.resolve(it).path("name").asString())
        .containsExactlyInAnyOrder("Prefer", "Idempotency-Key", "attemptTimeout");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "true", "{", ""})
  void typeWithoutAUsableSchemaTakesAnyJsonOrOneFile(String schema) {
    JsonNode any = operation(document(type("any", schema, "[1]")), "any");

    assertThat(any.at(JSON).toString()).isEqualTo("{\"schema\":{},\"example\":[1]}");
    assertThat(any.at("/requestBody/content/application~1octet-stream/schema"))
        .isEqualTo(SafeSchema.file());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"$ref\":\"https://evil.test\"}",
        "[{\"\\u0024ref\":\"\"}]",
        "{\"__proto__\":{}}"
      })
  void hostileExampleIsLeftOutAndSpoilsNoOtherType(String example) {
    JsonNode document = document(type("bad", "{}", example), type("good", "{}", "1"));

    assertThat(operation(document, "bad").at(JSON).propertyNames()).containsExactly("schema");
    assertThat(operation(document, "good").at(JSON + "/example").asInt()).isOne();
  }

  static List<String> hostileSchemas() {
    return List.of(
        "{\"enum\":[\"\\ud800\",\"\\udc00a\"],\"description\":\"\\ud800\"}",
        "{\"properties\":{\"a\":".repeat(249) + "{}" + "}}".repeat(249),
        "{\"properties\":{\"format\":{\"format\":\"path\"},\"items\":true,\"$ref\":\"a\"}}",
        "{\"type\":\"number\",\"default\":" + "9".repeat(900) + "}");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("hostileSchemas")
  void hostileSchemaSpoilsNoOtherType(String schema) {
    WorkTypeDescription good = type("good", "{}", null);

    assertThat(operation(document(type("bad", schema, null), good), "good"))
        .isEqualTo(operation(document(good), "good"));
  }

  @Test
  void documentHasDistinctOperationIdsAndAllThatItRefersTo() {
    JsonNode document =
        document(type("a-b", "{}", null), type("a.b", "{}", null), type("ab2", "{}", null));

    assertThat(document.findValuesAsString("operationId"))
        .contains("submitAB", "submitAB2", "submitAb22", "getJob");
    assertThat(document.findValuesAsString("$ref"))
        .isNotEmpty()
        .allMatch(it -> document.at(it.substring(1)).isObject());
  }

  @Test
  void responseTypesTheResultWithAPlainStringForEachFileAndListsFewStatuses() {
    String result =
        """
        {"type":"object","required":["pdf","note"],"properties":{"pdf":{"type":"string","format":"path"},
        "note":{"anyOf":[{"type":"string"},{"type":"null"}]},"size":{"type":"integer"}}}\
        """;

    JsonNode document = document(returning("print", result));

    JsonNode responses = operation(document, "print").path("responses");
    assertThat(responses.propertyNames()).containsExactly("200", "202", "400", "401", "429");
    JsonNode job =
        document.at(
            responses.at("/200/content/application~1json/schema/$ref").asString().substring(1));
    JsonNode output =
        document.at(job.at("/properties/result/anyOf/0/$ref").asString().substring(1));
    JsonNode value =
        document.at(output.at("/properties/json/anyOf/0/$ref").asString().substring(1));
    assertThat(value.at("/properties/pdf").propertyNames()).containsExactly("type", "description");
    assertThat(value.at("/properties/size/format").asString()).isEqualTo("int64");
    assertThat(value.path("required")).hasToString("[\"pdf\"]");
    assertThat(document.findValuesAsString("$ref"))
        .allMatch(it -> document.at(it.substring(1)).isObject());
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{", "{\"type\":\"string\",\"format\":\"binary\"}"})
  void resultThatIsUnknownOrOneFileLeavesTheGeneralJob(String result) {
    assertThat(
            operation(document(returning("any", result)), "any")
                .at("/responses/200/content/application~1json/schema/$ref")
                .asString())
        .isEqualTo("#/components/schemas/Job");
  }

  @Test
  void typeStaysInTheDocumentWithoutAWorkerUntilOfferedTypesDisplaceIt() {
    List<WorkTypeDescription> offered = new ArrayList<>(List.of(type("old", "{}", null)));
    var controller = new ContractController(() -> offered);
    RequestContextHolder.setRequestAttributes(
        new ServletRequestAttributes(new MockHttpServletRequest()));
    try {
      var _ = controller.workTypes();
      offered.clear();
      assertThat(controller.workTypes().findValuesAsString("operationId")).contains("submitOld");

      IntStream.range(0, 300).forEach(it -> offered.add(type("new" + it, "{}", null)));
      assertThat(controller.workTypes().findValuesAsString("operationId"))
          .contains("submitNew0", "submitNew299")
          .doesNotContain("submitOld");
    } finally {
      RequestContextHolder.resetRequestAttributes();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'anyOf':[{'type':'array'},{'type':'string'}]}",
        "{'type':'object','properties':{'id':{},'first name':{}}}",
        "{'type':'object','properties':{'id':{}},'additionalProperties':true}"
      })
  void resultThatAGeneratedClientWouldMisreadIsLeftOpen(String schema) {
    assertThat(SafeSchema.ofResult(schema.replace('\'', '"'))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'type':'string','default':'**/*.txt'}",
        "{'type':'string','default':'\\n'}",
        "{'type':'integer','default':5368709120}"
      })
  void defaultThatAGeneratorWouldGarbleIsLeftOut(String schema) {
    assertThat(SafeSchema.of(schema.replace('\'', '"')).propertyNames()).containsExactly("type");
  }

  private static WorkTypeDescription returning(String name, String resultSchema) {
    return new WorkTypeDescription(new WorkType(name), "", "{}", resultSchema, null);
  }

  private static WorkTypeDescription type(String name, String schema, @Nullable String example) {
    return new WorkTypeDescription(new WorkType(name), "<script>", schema, "{}", example);
  }

  /** The document as a client reads it. */
  private static JsonNode document(WorkTypeDescription... types) {
    JsonMapper json = JsonMapper.shared();
    return json.readTree(
        json.writeValueAsBytes(WorkTypesDocument.of(List.of(types), Contract.json(""))));
  }

  private static JsonNode operation(JsonNode document, String type) {
    return document.requiredAt("/paths/~1api~1v1~1queues~1" + type + "~1jobs/post");
  }
}
