package io.grapevine.starter.settings;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The form of a setting that is text, for {@link SettingsCheck}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Matches {
  String regexp();

  /** Follows the name of the setting. */
  String message();
}
