package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.AccessRules;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.model.JobSubmission;
import io.grapevine.rest.model.RequirementsView;
import io.grapevine.rest.model.SubmissionView;
import jakarta.validation.Valid;
import java.lang.reflect.Parameter;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.core.ResolvableType;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.util.ClassUtils;
import org.springframework.util.MultiValueMap;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;
import tools.jackson.databind.JsonNode;

/** Holds the controllers and their records against the contract, in both directions. */
class ContractAgreementTest extends RestTest {
  /** Query parameters that calls read from the request, so that their signatures lack them. */
  private static final Map<String, String> READ_BY_HAND =
      Map.of(
          "retryJob",
          "timeout attemptTimeout maxAttempts backoff",
          "listJobs",
          "label status submitter concurrencyKey error",
          "retryJobs",
          "label status submitter concurrencyKey error",
          "releaseJobs",
          "label status submitter concurrencyKey error",
          "deleteJobs",
          "label status submitter concurrencyKey error",
          "cancelJobs",
          "label status submitter concurrencyKey error",
          "followJobs",
          "label status");

  /** These calls have all members of a job in their query, except for those named here. */
  private static final Map<String, String> LEFT_OUT_OF_QUERY =
      Map.of(
          "submitBatch",
          "payload|payloadFrom|uniqueKey",
          "submitRawJob",
          "type|payload|payloadFrom");

  private static final Map<Class<?>, String> JSON_TYPES =
      Map.of(
          Boolean.class,
          "boolean",
          Integer.class,
          "integer",
          Long.class,
          "integer",
          Double.class,
          "number");

  /** In these, a nullable member is one that a client may leave out. */
  private static final Set<Class<?>> ALSO_SUBMITTED =
      Set.of(
          JobSubmission.class,
          JobSubmission.BackoffView.class,
          RequirementsView.class,
          Queues.Defaults.class,
          BackoffPolicy.class);

  private final SoftAssertions softly = new SoftAssertions();

  @Autowired RequestMappingHandlerMapping requestMappingHandlerMapping;

  @Autowired AccessRules rules;
  @Autowired List<ArgumentResolver<?>> resolvers;
  private JsonNode contract = JSON.nullNode();

  @BeforeEach
  void readContract() throws Exception {
    contract = json(get("/v3/api-docs"));
  }

  @AfterEach
  void reportDifferences() {
    softly.assertAll();
  }

  @Test
  void routesAreThoseOfTheContract() {
    List<String> described = new ArrayList<>();
    contract
        .path("paths")
        .forEachEntry(
            (path, calls) ->
                calls
                    .propertyNames()
                    .forEach(
                        method -> described.add(method.toUpperCase(Locale.ROOT) + " " + path)));

    // A route may have a handler for each media type.
    assertThat(routes().stream().map(Route::name).distinct())
        .containsExactlyInAnyOrderElementsOf(described);
  }

  @Test
  void queryParametersAreThoseOfTheContract() {
    for (Route route : routes()) {
      String byHand = READ_BY_HAND.get(route.operation().path("operationId").asString(""));
      Set<String> read = new TreeSet<>(byHand == null ? List.of() : List.of(byHand.split(" ")));
      String leftOut = LEFT_OUT_OF_QUERY.get(route.operation().path("operationId").asString(""));
      members(JobSubmission.class)
          .map(RecordComponent::getName)
          .filter(name -> leftOut != null && !name.matches(leftOut))
          .forEach(name -> read.add(name.replaceFirst("^(label|worker)s$", "$1")));
      for (Parameter parameter : route.handler().getMethod().getParameters()) {
        if (resolvers.stream().anyMatch(resolver -> resolver.type() == parameter.getType())
            || parameter.getType() == MultiValueMap.class) {
          continue; // Neither stands for a parameter of its name.
        }
        if (parameter.isAnnotationPresent(RequestParam.class)) {
          read.add(parameter.getName());
        } else if (parameter.getType().isRecord()
            && Stream.of(parameter.getAnnotations()).allMatch(Valid.class::isInstance)) {
          members(parameter.getType()).forEach(member -> read.add(member.getName()));
        }
      }
      softly
          .assertThat(Contract.queryParameters(route.method(), route.path()))
          .as(route.name())
          .contains(read);
    }
  }

  @Test
  void rightsAreThoseOfTheContract() {
    for (Route route : routes()) {
      AccessLevel needed =
          rules.neededFor(new MockHttpServletRequest(route.method(), route.path()));
      softly
          .assertThat(texts(route.operation().at("/security/0/key")))
          .as(route.name())
          .isEqualTo(needed == null ? List.of() : List.of(needed.authority()));
    }
  }

  @Test
  void responsesHaveTheMembersTypesAndConstantsOfTheContract() {

    for (Route route : routes()) {
      ResolvableType returned = ResolvableType.forMethodReturnType(route.handler().getMethod());
      ResolvableType body =
          returned.toClass() == ResponseEntity.class ? returned.getGeneric() : returned;
      route
          .operation()
          .path("responses")
          .forEachEntry(
              (status, response) -> {
                JsonNode schema = response.at("/content/application~1json/schema");
                if (status.matches("20[012]")
                    && (body.toClass().isRecord() || schema.has("$ref"))) {
                  compare(route.name() + " ", body, schema);
                }
              });
    }
  }

  private void compare(String place, ResolvableType type, JsonNode described) {
    JsonNode schema =
        Contract.resolve(described.has("anyOf") ? described.at("/anyOf/0") : described);
    Class<?> raw = ClassUtils.resolvePrimitiveIfNecessary(type.toClass());
    if (raw == RawJson.class || raw == JsonNode.class) {
      return; // Its form is not in its type.
    }
    String expected = JSON_TYPES.getOrDefault(raw, "string");
    if (raw.isRecord() && raw != WorkType.class && raw != JobId.class) {
      expected = "object";
      compareMembers(place, type, schema);
    } else if (Map.class.isAssignableFrom(raw)) {
      expected = "object";
      compare(place + "/*", type.getGeneric(1), schema.path("additionalProperties"));
    } else if (Collection.class.isAssignableFrom(raw)) {
      expected = "array";
      compare(place + "/*", type.getGeneric(), schema.path("items"));
    } else if (raw.isEnum()) {
      softly
          .assertThat(texts(schema.path(schema.has("enum") ? "enum" : "x-extensible-enum")))
          .as(place)
          .containsExactlyInAnyOrderElementsOf(texts(JSON.valueToTree(raw.getEnumConstants())));
    }
    softly.assertThat(texts(schema.path("type"))).as(place).contains(expected);
  }

  private void compareMembers(String place, ResolvableType type, JsonNode schema) {
    if (type.toClass() == SubmissionView.class) {
      // The schema is that of the job, with one member that only this answer has.
      compare(
          place + "/duplicate",
          ResolvableType.forClass(boolean.class),
          schema.at("/properties/duplicate"));
      compareMembers(place, type.getGeneric(), schema);
      return;
    }
    List<RecordComponent> members = new ArrayList<>(members(type.toClass()).toList());
    // A map of further members has no names in its type. ContractIT checks those of real answers.
    boolean hasMore =
        members.removeIf(it -> it.getAccessor().isAnnotationPresent(JsonAnyGetter.class));
    List<String> names = members.stream().map(RecordComponent::getName).toList();
    softly
        .assertThat(schema.path("properties").propertyNames())
        .as(place)
        .filteredOn(name -> names.contains(name) || !(hasMore || name.equals("duplicate")))
        .containsExactlyInAnyOrderElementsOf(names);
    for (RecordComponent member : members) {
      String at = place + "/" + member.getName();
      JsonNode property = schema.path("properties").path(member.getName());
      compare(at, ResolvableType.forType(member.getGenericType(), type), property);
      if (member.getType() != RawJson.class
          && !ALSO_SUBMITTED.contains(member.getDeclaringRecord())) {
        boolean isNullable = member.getAnnotatedType().isAnnotationPresent(Nullable.class);
        boolean omitsNull =
            member.getDeclaringRecord().isAnnotationPresent(JsonInclude.class)
                || member.getAccessor().isAnnotationPresent(JsonInclude.class);
        softly
            .assertThat(texts(schema.path("required")).contains(member.getName()))
            .as(at + " is required")
            .isEqualTo(!isNullable || !omitsNull);
        softly
            .assertThat(property.has("anyOf") || texts(property.path("type")).contains("null"))
            .as(at + " may be null")
            .isEqualTo(isNullable && !omitsNull);
      }
    }
  }

  private static Stream<RecordComponent> members(Class<?> record) {
    return Stream.of(record.getRecordComponents())
        .flatMap(
            member ->
                member.getAccessor().isAnnotationPresent(JsonUnwrapped.class)
                    ? members(member.getType())
                        .filter(it -> !Set.of("type", "payload").contains(it.getName()))
                    : Stream.of(member))
        .filter(
            member ->
                member.getDeclaringRecord() != JobSubmission.class
                    || !member.getName().equals("submittedAt"));
  }

  private static List<String> texts(JsonNode oneOrMany) {
    return oneOrMany.isString()
        ? List.of(oneOrMany.asString())
        : oneOrMany.valueStream().map(JsonNode::asString).toList();
  }

  /** The routes of the API, without those of its documentation. */
  private List<Route> routes() {
    List<Route> routes = new ArrayList<>();
    requestMappingHandlerMapping
        .getHandlerMethods()
        .forEach(
            (mapping, handler) -> {
              for (RequestMethod method : mapping.getMethodsCondition().getMethods()) {
                mapping.getPatternValues().stream()
                    .filter(path -> !path.matches("/(v3/api-docs|swagger-ui|page/).*"))
                    .forEach(path -> routes.add(new Route(method.name(), path, handler, contract)));
              }
            });
    return routes;
  }

  private record Route(String method, String path, HandlerMethod handler, JsonNode contract) {
    String name() {
      return method + " " + path;
    }

    JsonNode operation() {
      return contract.path("paths").path(path).path(method.toLowerCase(Locale.ROOT));
    }
  }
}
