package io.grapevine.starter;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.github.victools.jsonschema.generator.CustomDefinition;
import com.github.victools.jsonschema.generator.CustomPropertyDefinition;
import com.github.victools.jsonschema.generator.FieldScope;
import com.github.victools.jsonschema.generator.MethodScope;
import com.github.victools.jsonschema.generator.Option;
import com.github.victools.jsonschema.generator.OptionPreset;
import com.github.victools.jsonschema.generator.SchemaGenerator;
import com.github.victools.jsonschema.generator.SchemaGeneratorConfigBuilder;
import com.github.victools.jsonschema.generator.SchemaVersion;
import com.github.victools.jsonschema.module.jackson.JacksonOption;
import com.github.victools.jsonschema.module.jackson.JacksonSchemaModule;
import java.lang.annotation.Annotation;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Derives the JSON Schema of a payload from its Java type. The schema must never refuse what
 * Jackson writes for it. So it allows null and unknown members, and any value where a type has a
 * form of its own, as dates and classes with {@code @JsonValue} do.
 */
final class PayloadSchemas {
  private static final List<Class<? extends Annotation>> OWN_FORM =
      List.of(JsonFormat.class, JsonSerialize.class, JsonDeserialize.class, JsonTypeInfo.class);

  /** Floating-point numbers are missing, because Jackson writes NaN and infinity as strings. */
  private static final Set<Class<?>> SCALARS =
      Set.of(String.class, Boolean.class, Short.class, Integer.class, Long.class);

  private PayloadSchemas() {}

  static String of(Type payload) {
    var config =
        new SchemaGeneratorConfigBuilder(SchemaVersion.DRAFT_2020_12, OptionPreset.PLAIN_JSON)
            .without(Option.FLATTENED_ENUMS)
            .with(
                new JacksonSchemaModule(
                    JacksonOption.SKIP_SUBTYPE_LOOKUP, JacksonOption.IGNORE_TYPE_INFO_TRANSFORM));
    config
        .forTypesInGeneral()
        .withCustomDefinitionProvider((type, _) -> definition(type.getErasedType()))
        .withTypeAttributeOverride((schema, _, _) -> allowNull(schema));
    config
        .forFields()
        .withCustomDefinitionProvider(
            (field, _) -> hasOwnForm(field) ? new CustomPropertyDefinition(anything()) : null);
    return new SchemaGenerator(config.build()).generateSchema(payload).toString();
  }

  private static ObjectNode anything() {
    return JsonMapper.shared().createObjectNode();
  }

  /** Null if the generator is to derive the schema. */
  private static @Nullable CustomDefinition definition(Class<?> type) {
    if (type.isEnum()) {
      ArrayNode constants = JsonMapper.shared().valueToTree(type.getEnumConstants());
      return new CustomDefinition(anything().set("enum", constants.addNull()), true);
    }
    return isPlain(type) ? null : new CustomDefinition(anything(), true);
  }

  private static void allowNull(ObjectNode schema) {
    JsonNode type = schema.path("type");
    if (type.isString()) {
      schema.putArray("type").add(type).add("null");
    }
  }

  private static boolean hasOwnForm(FieldScope field) {
    MethodScope getter = field.findGetter();
    return (getter != null && !field.getDeclaredType().equals(getter.getDeclaredType()))
        || OWN_FORM.stream()
            .anyMatch(marker -> field.getAnnotationConsideringFieldAndGetter(marker) != null);
  }

  /** Whether the fields or elements of a type say what its JSON looks like. */
  private static boolean isPlain(Class<?> type) {
    if (OWN_FORM.stream()
        .anyMatch(marker -> AnnotationUtils.findAnnotation(type, marker) != null)) {
      return false;
    }
    if (SCALARS.contains(ClassUtils.resolvePrimitiveIfNecessary(type))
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
