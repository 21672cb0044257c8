package io.grapevine.starter.payloads;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.annotation.Annotation;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonBooleanFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonIntegerFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonNumberFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonStringFormatVisitor;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.BeanPropertyWriter;

/**
 * Generates JSON Schemas (draft 2020-12) from Java types, for documentation, forms and client
 * generators. They are not used for validation. Schemas are derived from the mapper's serializers,
 * so they follow the application's naming strategy, modules and annotations.
 */
public final class TypeSchemas {
  private static final Logger LOG = LoggerFactory.getLogger(TypeSchemas.class);

  /** Maximum nesting depth that a schema describes. Deeper values are unconstrained. */
  private static final int MAX_DEPTH = 5;

  /**
   * Schema formats for string types. Other temporal types, such as LocalDateTime, are omitted
   * because they are not serialized as RFC 3339.
   */
  private static final Map<Class<?>, String> STRING_FORMATS =
      Map.of(
          UUID.class, "uuid",
          LocalDate.class, "date",
          Instant.class, "date-time",
          OffsetDateTime.class, "date-time",
          Duration.class, "duration",
          byte[].class, "byte");

  private static final Map<Class<?>, String> NUMBER_FORMATS =
      Map.of(
          Integer.class,
          "int32",
          Long.class,
          "int64",
          Float.class,
          "float",
          Double.class,
          "double");

  private static final List<Class<? extends Annotation>> CUSTOM_FORMS =
      List.of(JsonFormat.class, JsonRawValue.class, JsonSerialize.class, JsonTypeInfo.class);

  private final JsonMapper json;
  private final boolean isExact;

  /** What a serializer reports about the JSON that it writes. */
  private static final class Shape extends JsonFormatVisitorWrapper.Base {
    private final List<BeanProperty> members = new ArrayList<>();
    private @Nullable String scalar;

    @Override
    public JsonObjectFormatVisitor expectObjectFormat(JavaType type) {
      return new JsonObjectFormatVisitor.Base(getContext()) {
        @Override
        public void property(BeanProperty member) {
          members.add(member);
        }

        @Override
        public void optionalProperty(BeanProperty member) {
          members.add(member);
        }
      };
    }

    @Override
    public JsonStringFormatVisitor expectStringFormat(JavaType type) {
      scalar = "string";
      return new JsonStringFormatVisitor.Base();
    }

    @Override
    public JsonIntegerFormatVisitor expectIntegerFormat(JavaType type) {
      scalar = "integer";
      return new JsonIntegerFormatVisitor.Base();
    }

    @Override
    public JsonNumberFormatVisitor expectNumberFormat(JavaType type) {
      scalar = "number";
      return new JsonNumberFormatVisitor.Base();
    }

    @Override
    public JsonBooleanFormatVisitor expectBooleanFormat(JavaType type) {
      scalar = "boolean";
      return new JsonBooleanFormatVisitor.Base();
    }
  }

  /**
   * @param isExact whether to leave a value unconstrained if its JSON may contain more than its
   *     declared properties, which a generated client would drop. False for reading forms, which
   *     needs only the declared properties
   */
  TypeSchemas(JsonMapper json, boolean isExact) {
    this.json = json;
    this.isExact = isExact;
  }

  /**
   * Returns a type's schema, including the constraints from the given annotations. Returns an empty
   * schema if generation fails, since a handler can run without one.
   */
  public ObjectNode of(JavaType type, Annotation... annotations) {
    try {
      ObjectNode schema = describe(type, Set.of());
      new SchemaAnnotations(annotations).addTo(schema);
      return schema;
    } catch (RuntimeException | LinkageError failed) {
      LOG.warn("The type {} has no schema: {}", type.toCanonical(), failed.toString());
      return json.createObjectNode();
    }
  }

  /** Returns the properties that are serialized for a type. */
  public List<BeanProperty> members(JavaType type) {
    return shapeOf(type).members;
  }

  /**
   * Returns the type's own serialized properties. Unlike {@link #members}, it does not follow
   * {@code @JsonUnwrapped}, {@code @JsonValue} or a converter.
   */
  List<BeanProperty> ownMembers(JavaType type) {
    List<BeanProperty> own = new ArrayList<>();
    Shape shape = shapeOf(type);
    // A type without members may be unserializable, and findValueSerializer would then throw.
    if (!shape.members.isEmpty()) {
      shape.getContext().findValueSerializer(type).properties().forEachRemaining(own::add);
    }
    return own;
  }

  private Shape shapeOf(JavaType type) {
    Shape shape = new Shape();
    try {
      json.acceptJsonFormatVisitor(type, shape);
    } catch (JacksonException _) {
      // The type cannot be serialized, so it is left undescribed.
    }
    return shape;
  }

  private ObjectNode describe(JavaType type, Set<JavaType> enclosing) {
    ObjectNode schema = json.createObjectNode();
    Class<?> raw = ClassUtils.resolvePrimitiveIfNecessary(type.getRawClass());
    Set<JavaType> path = new HashSet<>(enclosing);
    if (!path.add(type) || path.size() > MAX_DEPTH) {
      return schema;
    }
    if (raw.isEnum()) {
      schema.set("enum", json.valueToTree(raw.getEnumConstants()));
    } else if (PathModule.isFile(raw)) {
      schema.put("type", "string").put("format", "binary");
    } else if (type.isMapLikeType()) {
      schema
          .put("type", "object")
          .set("additionalProperties", describe(type.getContentType(), path));
    } else if (type.isReferenceType()) {
      return describe(type.getContentType(), enclosing);
    } else if (raw == byte[].class || raw == char[].class) {
      addScalar(schema, "string", raw);
    } else if (type.isCollectionLikeType() || type.isArrayType()) {
      schema.put("type", "array").set("items", describe(type.getContentType(), path));
    } else {
      Shape shape = shapeOf(type);
      if (shape.scalar != null) {
        addScalar(schema, shape.scalar, raw);
      } else if (!isExact || hasFixedMembers(type, shape.getContext())) {
        addObject(schema, type, shape, path);
      }
    }
    return schema;
  }

  private static void addScalar(ObjectNode schema, String kind, Class<?> type) {
    // Generated clients read "integer" into at most 64 bits, so BigInteger is a "number".
    schema.put("type", type == BigInteger.class && kind.equals("integer") ? "number" : kind);
    String format = (kind.equals("string") ? STRING_FORMATS : NUMBER_FORMATS).get(type);
    if (format != null) {
      schema.put("format", format);
    }
  }

  private static boolean hasFixedMembers(JavaType type, SerializationContext context) {
    return context.findTypeSerializer(type) == null
        && context.introspectBeanDescription(type).findAnyGetter() == null;
  }

  private void addObject(ObjectNode object, JavaType type, Shape shape, Set<JavaType> path) {
    for (BeanProperty member : shape.members) {
      boolean isCustom =
          isExact && CUSTOM_FORMS.stream().anyMatch(member.getMember()::hasAnnotation);
      ObjectNode schema =
          isCustom ? describeCustom(member, shape.getContext()) : describe(member.getType(), path);
      object.put("type", "object").withObjectProperty("properties").set(member.getName(), schema);
      if (member.getMetadata().getDescription() != null) {
        schema.put("description", member.getMetadata().getDescription());
      }
      var annotations =
          new SchemaAnnotations(member.getMember().annotations().toArray(Annotation[]::new));
      annotations.addTo(schema);
      if (member.isRequired() || annotations.requireValue()) {
        object.withArrayProperty("required").add(member.getName());
      }
    }
    JsonClassDescription described = type.getRawClass().getAnnotation(JsonClassDescription.class);
    if (described != null) {
      object.put("description", described.value());
    }
    new SchemaAnnotations(type.getRawClass().getAnnotations()).addTo(object);
  }

  /**
   * Describes a property with custom serialization. The schema is empty unless its serializer
   * reports a scalar.
   */
  private ObjectNode describeCustom(BeanProperty member, SerializationContext context) {
    Shape shape = new Shape();
    shape.setContext(context);
    if (member instanceof BeanPropertyWriter writer
        && writer.getSerializer() != null
        && member.getAnnotation(JsonRawValue.class) == null) {
      writer.getSerializer().acceptJsonFormatVisitor(shape, member.getType());
    }
    return shape.scalar == null
        ? json.createObjectNode()
        : json.createObjectNode().put("type", shape.scalar);
  }
}
