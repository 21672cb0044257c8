package io.grapevine.starter.settings;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The inclusive bounds of a setting, for {@link SettingsCheck}. Durations are in milliseconds, and
 * sizes in bytes.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Bounds {
  long min();

  long max() default Long.MAX_VALUE;
}
