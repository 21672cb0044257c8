package io.grapevine.starter.payloads;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Iterator;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.PropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.util.NameTransformer;

/**
 * A Jackson module that writes the type id of a class with {@link JsonTypeInfo} wherever the class
 * occurs. Jackson alone omits it where the declared type is erased, as in {@code Envelope<T>}.
 */
final class TypeIdModule extends SimpleModule {
  TypeIdModule() {
    super("grapevine-type-ids");
    setSerializerModifier(
        new ValueSerializerModifier() {
          @Override
          public ValueSerializer<?> modifySerializer(
              SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> usual) {
            return bean.getClassInfo().hasAnnotation(JsonTypeInfo.class)
                ? new WithTypeId(usual, bean.getType(), null)
                : usual;
          }
        });
  }

  /** Adds the type id. It delegates by hand, since Jackson 3.0 lacks DelegatingSerializer. */
  private static final class WithTypeId extends ValueSerializer<Object> {
    private final ValueSerializer<Object> usual;
    private final JavaType type;
    private final @Nullable TypeSerializer id;

    @SuppressWarnings("unchecked") // Jackson passes only values of the serializer's type.
    WithTypeId(ValueSerializer<?> usual, JavaType type, @Nullable TypeSerializer id) {
      this.usual = (ValueSerializer<Object>) usual;
      this.type = type;
      this.id = id;
    }

    /** An annotation on the property overrides the one on the class. */
    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      ValueSerializer<?> contextual = context.handleSecondaryContextualization(usual, property);
      return property != null && property.getAnnotation(JsonTypeInfo.class) != null
          ? contextual
          : new WithTypeId(contextual, type, context.findTypeSerializer(type));
    }

    @Override
    public void serialize(Object value, JsonGenerator out, SerializationContext context) {
      if (id == null) {
        usual.serialize(value, out, context);
      } else {
        usual.serializeWithType(value, out, context, id);
      }
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator out, SerializationContext context, TypeSerializer given) {
      usual.serializeWithType(value, out, context, given);
    }

    @Override
    public void resolve(SerializationContext context) {
      usual.resolve(context);
    }

    @Override
    public ValueSerializer<Object> unwrappingSerializer(NameTransformer names) {
      return usual.unwrappingSerializer(names);
    }

    @Override
    public @Nullable ValueSerializer<?> withIgnoredProperties(Set<String> names) {
      ValueSerializer<?> narrowed = usual.withIgnoredProperties(names);
      return narrowed == null ? null : new WithTypeId(narrowed, type, id);
    }

    @Override
    public boolean isEmpty(SerializationContext context, Object value) {
      return usual.isEmpty(context, value);
    }

    @Override
    public boolean usesObjectId() {
      return usual.usesObjectId();
    }

    @Override
    public Iterator<PropertyWriter> properties() {
      return usual.properties();
    }

    @Override
    public void acceptJsonFormatVisitor(JsonFormatVisitorWrapper visitor, JavaType visited) {
      usual.acceptJsonFormatVisitor(visitor, visited);
    }
  }
}
