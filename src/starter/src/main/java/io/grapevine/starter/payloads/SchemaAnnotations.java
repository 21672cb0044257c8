package io.grapevine.starter.payloads;

import java.lang.annotation.Annotation;
import java.math.BigDecimal;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import tools.jackson.databind.node.ObjectNode;

/**
 * Translates the Jakarta Validation and Swagger annotations on a value into JSON Schema, as
 * Springdoc does. Annotations are matched by name, because both libraries are optional.
 */
final class SchemaAnnotations {
  private static final String CONSTRAINTS = "jakarta.validation.constraints.";
  private static final String SCHEMA = "io.swagger.v3.oas.annotations.media.Schema";

  private final MergedAnnotations annotations;

  SchemaAnnotations(Annotation... annotations) {
    this.annotations = MergedAnnotations.from(annotations);
  }

  /** Whether the value must not be null or absent. */
  boolean requireValue() {
    return Stream.of("NotNull", "NotEmpty", "NotBlank").anyMatch(it -> !constraints(it).isEmpty())
        || annotations
            .get(SCHEMA)
            .getValue("requiredMode")
            .map(Object::toString)
            .filter("REQUIRED"::equals)
            .isPresent();
  }

  void addTo(ObjectNode schema) {
    annotations
        .get(SCHEMA)
        .getValue("description", String.class)
        .filter(it -> !it.isEmpty())
        .ifPresent(it -> schema.put("description", it));
    switch (schema.path("type").asString("")) {
      case "integer", "number" -> addBounds(schema);
      case "array" -> addSizes(schema, "Items");
      case "string" -> {
        addSizes(schema, "Length");
        constraints("Email").forEach(_ -> schema.put("format", "email"));
      }
      default -> {}
    }
  }

  private void addBounds(ObjectNode schema) {
    constraints("Positive").forEach(_ -> schema.put("exclusiveMinimum", 0));
    constraints("PositiveOrZero").forEach(_ -> schema.put("minimum", 0));
    constraints("Negative").forEach(_ -> schema.put("exclusiveMaximum", 0));
    constraints("NegativeOrZero").forEach(_ -> schema.put("maximum", 0));
    constraints("Min").forEach(it -> schema.put("minimum", it.getLong("value")));
    constraints("Max").forEach(it -> schema.put("maximum", it.getLong("value")));
    constraints("DecimalMin").forEach(it -> addDecimal(schema, it, "minimum", "exclusiveMinimum"));
    constraints("DecimalMax").forEach(it -> addDecimal(schema, it, "maximum", "exclusiveMaximum"));
  }

  private static void addDecimal(
      ObjectNode schema, MergedAnnotation<?> bound, String inclusive, String exclusive) {
    schema.put(
        bound.getBoolean("inclusive") ? inclusive : exclusive,
        new BigDecimal(bound.getString("value")));
  }

  private void addSizes(ObjectNode schema, String unit) {
    if (!constraints("NotEmpty").isEmpty() || !constraints("NotBlank").isEmpty()) {
      schema.put("min" + unit, 1);
    }
    for (MergedAnnotation<?> size : constraints("Size")) {
      if (size.hasNonDefaultValue("min")) {
        schema.put("min" + unit, size.getInt("min"));
      }
      if (size.hasNonDefaultValue("max")) {
        schema.put("max" + unit, size.getInt("max"));
      }
    }
  }

  /** Skips constraints that specify a validation group, since they do not always apply. */
  private List<MergedAnnotation<Annotation>> constraints(String name) {
    return annotations.stream(CONSTRAINTS + name)
        .filter(it -> it.hasDefaultValue("groups"))
        .toList();
  }
}
