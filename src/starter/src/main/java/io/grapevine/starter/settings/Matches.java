package io.grapevine.starter.settings;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** A regular expression that a string setting must match, for {@link SettingsCheck}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Matches {
  String regexp();

  /** The error message, which is appended to the setting's name. */
  String message();
}
