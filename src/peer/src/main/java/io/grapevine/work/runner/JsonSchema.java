package io.grapevine.work.runner;

import com.networknt.schema.Error;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.ValidationLimitExceededException;
import com.networknt.schema.path.PathType;
import com.networknt.schema.resource.SchemaLoader;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.limits.HeapBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.exc.JsonNodeException;
import tools.jackson.databind.json.JsonMapper;

/** A compiled JSON Schema (draft 2020-12) for payloads. External references are never fetched. */
public final class JsonSchema {
  /** The maximum number of errors that one check reports. */
  static final int MAX_ERRORS = 20;

  /** Maximum number of keyword evaluations per validation. */
  private static final long MAX_STEPS = 1_000_000;

  private static final int MAX_DEPTH = 512;
  private static final int MAX_DETAIL_LENGTH = 300;

  /**
   * The schema keyword for custom error messages. Its value maps other keywords to messages that
   * replace the validator's defaults.
   */
  private static final String ERROR_MESSAGE_KEYWORD = "errorMessage";

  private static final SchemaRegistry REGISTRY =
      registry(loader -> loader.fetchRemoteResources(false).block(address -> true));

  /** The meta-schema, which is bundled with the validator. */
  private static final JsonSchema META_SCHEMA =
      new JsonSchema(
          registry(loader -> loader.fetchRemoteResources(false))
              .getSchema(SchemaLocation.of(SpecificationVersion.DRAFT_2020_12.getDialectId())));

  private final Schema schema;

  private JsonSchema(Schema schema) {
    this.schema = schema;
  }

  private static SchemaRegistry registry(Consumer<SchemaLoader.Builder> loading) {
    return SchemaRegistry.withDefaultDialect(
        SpecificationVersion.DRAFT_2020_12,
        registry ->
            registry
                .schemaLoader(loading)
                .schemaCacheEnabled(false)
                .schemaRegistryConfig(
                    SchemaRegistryConfig.builder()
                        .locale(Locale.ENGLISH)
                        .pathType(PathType.JSON_POINTER)
                        .errorMessageKeyword(ERROR_MESSAGE_KEYWORD)
                        .formatAssertionsEnabled(true)
                        .build()));
  }

  /**
   * Compiles a schema from its JSON text.
   *
   * @throws IllegalArgumentException if the text is not a valid schema, or refers to another
   *     document
   */
  public static JsonSchema compile(String text) {
    try {
      JsonNode tree = JsonMapper.shared().readTree(text);
      List<PayloadError> errors = META_SCHEMA.check(tree);
      if (!errors.isEmpty()) {
        throw new IllegalArgumentException(describe(errors));
      }
      Schema schema = REGISTRY.getSchema(tree);
      schema.initializeValidators();
      return new JsonSchema(schema);
    } catch (JacksonException notJson) {
      throw new IllegalArgumentException(
          "it is not JSON: " + notJson.getOriginalMessage(), notJson);
    } catch (SchemaException notASchema) {
      throw new IllegalArgumentException(notASchema.getMessage(), notASchema);
    }
  }

  /**
   * Validates a payload and returns its errors. Invalid JSON yields a single error.
   *
   * @throws HeapBudget.NoMemoryException if there is not enough memory to validate a large payload
   */
  List<PayloadError> check(Content payload) {
    if (!payload.isJson()) {
      return rootError("must be JSON, not " + payload.mediaType());
    }
    Bytes text = payload.bytes();
    try {
      if (text.source() == null) {
        return checkValue(JsonMapper.shared().readTree(text.array()));
      }
      try (var _ = HeapBudget.PARSING.reserve(LargeJson.weigh(text, schema.getSchemaNode()))) {
        return checkValue(LargeJson.read(text, schema.getSchemaNode()));
      }
    } catch (JacksonException notJson) {
      return rootError("is not JSON: " + notJson.getOriginalMessage());
    }
  }

  private List<PayloadError> checkValue(JsonNode tree) {
    return tree.isMissingNode() ? rootError("is empty") : check(tree);
  }

  /** Validates a JSON value, and returns at most {@link #MAX_ERRORS} errors. */
  public List<PayloadError> check(JsonNode tree) {
    try {
      return schema.validate(tree, JsonSchema::limit).stream()
          .limit(MAX_ERRORS)
          .map(error -> new PayloadError(pointer(error), shortened(error.getMessage())))
          .distinct()
          .toList();
    } catch (ValidationLimitExceededException tooMuch) {
      return rootError("is too large or too deeply nested to be checked");
    } catch (JsonNodeException outOfRange) {
      return rootError(shortened("has a number that is out of range: " + outOfRange.getNode()));
    }
  }

  private static void limit(ExecutionContext context) {
    context.executionConfig(
        config -> config.maxEvaluationSteps(MAX_STEPS).maxEvaluationDepth(MAX_DEPTH));
    context.setErrors(new FirstErrors());
  }

  /** Formats the errors as a single line. */
  static String describe(List<PayloadError> errors) {
    return errors.stream()
        .map(
            error ->
                error.pointer().isEmpty()
                    ? "it " + error.detail()
                    : error.pointer() + ": " + error.detail())
        .collect(Collectors.joining("; "));
  }

  /**
   * Returns the error's JSON pointer. For a missing or unknown property, it points to the property
   * rather than the enclosing object.
   */
  private static String pointer(Error error) {
    String member = error.getProperty();
    return (member == null
            ? error.getInstanceLocation()
            : error.getInstanceLocation().append(member))
        .toString();
  }

  private static String shortened(String text) {
    return WellFormedText.shortened(text, MAX_DETAIL_LENGTH);
  }

  private static List<PayloadError> rootError(String detail) {
    return List.of(new PayloadError("", detail));
  }

  /**
   * Keeps the first errors and drops the rest, so that a long list of bad items costs no memory. It
   * keeps one more than is reported, because validators detect errors by comparing the list's size
   * before and after.
   */
  private static final class FirstErrors extends ArrayList<Error> {
    @Override
    public boolean add(Error error) {
      return size() > MAX_ERRORS || super.add(error);
    }

    @Override
    public boolean addAll(Collection<? extends Error> errors) {
      errors.forEach(this::add);
      return !errors.isEmpty();
    }
  }
}
