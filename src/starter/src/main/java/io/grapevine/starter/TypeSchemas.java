package io.grapevine.starter;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.annotation.Annotation;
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
import org.springframework.util.ClassUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonBooleanFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonIntegerFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonNumberFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonStringFormatVisitor;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.BeanPropertyWriter;

/**
 * Makes JSON Schemas (draft 2020-12) of Java types, for people, forms and generators of clients.
 * Nothing is checked against them. The mapper's serializers say how each type is written, so a
 * schema follows the application's naming, modules and annotations.
 */
final class TypeSchemas {
  /** The number of levels that a schema describes. Anything is allowed below them. */
  private static final int MAX_DEPTH = 5;

  /** Other times, such as a LocalDateTime, are not written as RFC 3339 demands. */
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

  private final JsonMapper json;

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

  TypeSchemas(JsonMapper json) {
    this.json = json;
  }

  /** Returns the schema of a type, with the constraints that these annotations put on its value. */
  ObjectNode of(JavaType type, Annotation... annotations) {
    ObjectNode schema = describe(type, null, Set.of());
    new SchemaAnnotations(annotations).addTo(schema);
    return schema;
  }

  /** The members that are written for a type. */
  List<BeanProperty> members(JavaType type) {
    return shapeOf(type, null).members;
  }

  private Shape shapeOf(JavaType type, @Nullable BeanProperty member) {
    Shape shape = new Shape();
    try {
      json.acceptJsonFormatVisitor(type, shape);
      if (member instanceof BeanPropertyWriter writer && writer.getSerializer() != null) {
        // An annotation on the member may have it written as a scalar of another kind.
        Shape own = new Shape();
        own.setContext(shape.getContext());
        writer.getSerializer().acceptJsonFormatVisitor(own, type);
        shape.scalar = own.scalar;
      }
    } catch (JacksonException _) {
      // A type that can only be read stays without a description.
    }
    return shape;
  }

  private ObjectNode describe(
      JavaType type, @Nullable BeanProperty member, Set<JavaType> enclosing) {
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
          .set("additionalProperties", describe(type.getContentType(), null, path));
    } else if (type.isReferenceType()) {
      return describe(type.getContentType(), null, enclosing);
    } else if (raw == byte[].class || raw == char[].class) {
      addScalar(schema, "string", raw);
    } else if (type.isCollectionLikeType() || type.isArrayType()) {
      schema.put("type", "array").set("items", describe(type.getContentType(), null, path));
    } else {
      Shape shape = shapeOf(type, member);
      if (shape.scalar == null) {
        addObject(schema, type, shape, path);
      } else {
        JsonFormat format = member == null ? null : member.getAnnotation(JsonFormat.class);
        addScalar(
            schema,
            shape.scalar,
            format != null && !format.pattern().isEmpty() ? String.class : raw);
      }
    }
    return schema;
  }

  private static void addScalar(ObjectNode schema, String kind, Class<?> type) {
    schema.put("type", kind);
    String format = (kind.equals("string") ? STRING_FORMATS : NUMBER_FORMATS).get(type);
    if (format != null) {
      schema.put("format", format);
    }
  }

  private void addObject(ObjectNode schema, JavaType type, Shape shape, Set<JavaType> path) {
    for (BeanProperty member : shape.members) {
      if (addMember(schema, member, path)) {
        schema.withArrayProperty("required").add(member.getName());
      }
    }
    if (shape.getContext() != null) {
      addSubtypes(schema, type, shape.getContext(), path);
    }
    JsonClassDescription described = type.getRawClass().getAnnotation(JsonClassDescription.class);
    if (described != null) {
      schema.put("description", described.value());
    }
    new SchemaAnnotations(type.getRawClass().getAnnotations()).addTo(schema);
  }

  /** Returns whether the member is required. */
  private boolean addMember(ObjectNode object, BeanProperty member, Set<JavaType> path) {
    ObjectNode schema = describe(member.getType(), member, path);
    object.put("type", "object").withObjectProperty("properties").set(member.getName(), schema);
    String description = member.getMetadata().getDescription();
    if (description != null) {
      schema.put("description", description);
    }
    var annotations =
        new SchemaAnnotations(member.getMember().annotations().toArray(Annotation[]::new));
    annotations.addTo(schema);
    return member.isRequired() || annotations.requireValue();
  }

  /** A type with a type id gets that member, and those of all its subtypes as optional ones. */
  private void addSubtypes(
      ObjectNode schema, JavaType type, SerializationContext context, Set<JavaType> path) {
    TypeSerializer typed = context.findTypeSerializer(type);
    if (typed == null || typed.getTypeInclusion() != JsonTypeInfo.As.PROPERTY) {
      return;
    }
    ObjectNode id =
        schema
            .put("type", "object")
            .withObjectProperty("properties")
            .putObject(typed.getPropertyName())
            .put("type", "string");
    schema.withArrayProperty("required").add(typed.getPropertyName());
    AnnotatedClass base = context.introspectClassAnnotations(type);
    for (NamedType named :
        context
            .getConfig()
            .getSubtypeResolver()
            .collectAndResolveSubtypesByClass(context.getConfig(), base)) {
      JavaType subtype = json.constructType(named.getType());
      if (subtype.isConcrete() && subtype.isTypeOrSubTypeOf(type.getRawClass())) {
        id.withArrayProperty("enum")
            .add(typed.getTypeIdResolver().idFromValueAndType(context, null, named.getType()));
        members(subtype).stream()
            .filter(it -> !schema.path("properties").has(it.getName()))
            .forEach(it -> addMember(schema, it, path));
      }
    }
  }
}
