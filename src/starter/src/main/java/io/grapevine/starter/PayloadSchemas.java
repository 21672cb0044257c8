package io.grapevine.starter;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.github.victools.jsonschema.generator.CustomDefinition;
import com.github.victools.jsonschema.generator.CustomPropertyDefinition;
import com.github.victools.jsonschema.generator.FieldScope;
import com.github.victools.jsonschema.generator.Option;
import com.github.victools.jsonschema.generator.OptionPreset;
import com.github.victools.jsonschema.generator.SchemaGenerator;
import com.github.victools.jsonschema.generator.SchemaGeneratorConfigBuilder;
import com.github.victools.jsonschema.generator.SchemaVersion;
import com.github.victools.jsonschema.module.jackson.JacksonOption;
import com.github.victools.jsonschema.module.jackson.JacksonSchemaModule;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.node.ObjectNode;

/**
 * Derives the JSON Schema of a payload from its Java type. The schema must never refuse what
 * Jackson would read. So it allows null and unknown members, and any value where a type has a form
 * of its own, as dates and classes with {@code @JsonValue} do.
 */
final class PayloadSchemas {
  private PayloadSchemas() {}

  static String of(Type payload) {
    var config =
        new SchemaGeneratorConfigBuilder(SchemaVersion.DRAFT_2020_12, OptionPreset.PLAIN_JSON)
            .with(
                new JacksonSchemaModule(
                    JacksonOption.FLATTENED_ENUMS_FROM_JSONPROPERTY,
                    JacksonOption.FLATTENED_ENUMS_FROM_JSONVALUE))
            .with(
                Option.FLATTENED_ENUMS_FROM_TOSTRING,
                Option.NULLABLE_FIELDS_BY_DEFAULT,
                Option.NULLABLE_ARRAY_ITEMS_ALLOWED)
            .without(Option.FLATTENED_ENUMS);
    config
        .forTypesInGeneral()
        .withCustomDefinitionProvider(
            (type, _) ->
                isPlain(type.getErasedType()) ? null : new CustomDefinition(anything(), true));
    config
        .forFields()
        .withCustomDefinitionProvider(
            (field, _) -> hasOwnForm(field) ? new CustomPropertyDefinition(anything()) : null);
    return new SchemaGenerator(config.build()).generateSchema(payload).toString();
  }

  private static ObjectNode anything() {
    return JsonMapper.shared().createObjectNode();
  }

  private static boolean hasOwnForm(FieldScope field) {
    return Stream.of(JsonFormat.class, JsonDeserialize.class, JsonTypeInfo.class)
        .anyMatch(annotation -> field.getAnnotationConsideringFieldAndGetter(annotation) != null);
  }

  /** Whether the fields or elements of a type say what its JSON looks like. */
  private static boolean isPlain(Class<?> type) {
    if (type.isAnnotationPresent(JsonFormat.class)
        || type.isAnnotationPresent(JsonDeserialize.class)) {
      return false;
    }
    if (ClassUtils.isPrimitiveOrWrapper(type)
        || type == String.class
        || type.isEnum()
        || Collection.class.isAssignableFrom(type)) {
      return true;
    }
    AtomicBoolean isObject = new AtomicBoolean();
    JsonMapper.shared()
        .acceptJsonFormatVisitor(
            type,
            new JsonFormatVisitorWrapper.Base() {
              @Override
              public @Nullable JsonObjectFormatVisitor expectObjectFormat(JavaType visited) {
                isObject.set(true);
                return null;
              }
            });
    return isObject.get() && !Modifier.isAbstract(type.getModifiers());
  }
}
