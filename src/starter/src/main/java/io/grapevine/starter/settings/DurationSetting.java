package io.grapevine.starter.settings;

import io.grapevine.job.data.DurationText;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.convert.converter.ConditionalGenericConverter;

/** Reads a duration in any form that Spring Boot or the REST API accepts, such as {@code 1h30m}. */
public final class DurationSetting implements ConditionalGenericConverter {
  public static Duration parse(String text) {
    return text.matches(DurationText.SHORT_FORM)
        ? DurationText.parse(text)
        : DurationStyle.detectAndParse(text);
  }

  @Override
  public Set<ConvertiblePair> getConvertibleTypes() {
    return Set.of(new ConvertiblePair(String.class, Duration.class));
  }

  /** Leaves to Spring those of its own settings that have a default unit. */
  @Override
  public boolean matches(TypeDescriptor source, TypeDescriptor target) {
    return !target.hasAnnotation(DurationUnit.class);
  }

  @Override
  public @Nullable Duration convert(
      @Nullable Object text, TypeDescriptor source, TypeDescriptor target) {
    return text == null || text.equals("") ? null : parse((String) text);
  }
}
