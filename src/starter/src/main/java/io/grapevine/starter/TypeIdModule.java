package io.grapevine.starter;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.DelegatingSerializer;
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

  private static final class WithTypeId extends DelegatingSerializer {
    private final JavaType type;
    private final @Nullable TypeSerializer id;

    WithTypeId(ValueSerializer<?> usual, JavaType type, @Nullable TypeSerializer id) {
      super(usual);
      this.type = type;
      this.id = id;
    }

    @Override
    protected ValueSerializer<Object> newDelegatingInstance(ValueSerializer<?> usual) {
      return new WithTypeId(usual, type, id);
    }

    /** An annotation on the property overrides the one on the class. */
    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      ValueSerializer<?> usual = context.handleSecondaryContextualization(_delegatee, property);
      return property != null && property.getAnnotation(JsonTypeInfo.class) != null
          ? usual
          : new WithTypeId(usual, type, context.findTypeSerializer(type));
    }

    @Override
    public ValueSerializer<Object> unwrappingSerializer(NameTransformer names) {
      return _delegatee.unwrappingSerializer(names);
    }

    @Override
    public void serialize(Object value, JsonGenerator out, SerializationContext context) {
      if (id == null) {
        super.serialize(value, out, context);
      } else {
        serializeWithType(value, out, context, id);
      }
    }
  }
}
