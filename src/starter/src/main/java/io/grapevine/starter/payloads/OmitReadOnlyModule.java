package io.grapevine.starter.payloads;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;

/**
 * A Jackson module that omits the properties which a class excludes from deserialization, for
 * example with {@code @JsonProperty(access = READ_ONLY)}. Only the checks for lost values and
 * subclasses use it, so a stored payload still has those properties.
 */
final class OmitReadOnlyModule extends SimpleModule {
  OmitReadOnlyModule(DeserializationConfig reading) {
    super("grapevine-omit-read-only");
    setSerializerModifier(
        new ValueSerializerModifier() {
          @Override
          public List<BeanPropertyWriter> changeProperties(
              SerializationConfig config,
              BeanDescription.Supplier bean,
              List<BeanPropertyWriter> properties) {
            Set<String> unread = unread(reading, bean);
            properties.removeIf(it -> unread.contains(it.getName()));
            return properties;
          }
        });
  }

  private static Set<String> unread(DeserializationConfig reading, BeanDescription.Supplier bean) {
    BeanDescription read =
        reading
            .classIntrospectorInstance()
            .forOperation(reading)
            .introspectForDeserialization(bean.getType(), bean.getClassInfo());
    // Jackson finds the ignored names while it collects the properties.
    var _ = read.findProperties();
    Set<String> ignored = read.getIgnoredPropertyNames();
    Set<String> names = new HashSet<>(ignored);
    // The naming strategy has not been applied to those names.
    bean.get().findProperties().stream()
        .filter(it -> ignored.contains(it.getInternalName()))
        .forEach(it -> names.add(it.getName()));
    JsonIgnoreProperties.Value listed =
        reading.getDefaultPropertyIgnorals(bean.getBeanClass(), bean.getClassInfo());
    if (listed != null) {
      names.addAll(listed.findIgnoredForDeserialization());
    }
    return names;
  }
}
