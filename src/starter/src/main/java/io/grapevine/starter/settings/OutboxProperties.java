package io.grapevine.starter.settings;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings for the outbox table, which holds jobs submitted in transactions when the application's
 * database is not the store.
 *
 * @param initializeSchema when to create the outbox table: always, never, or embedded (only in an
 *     embedded database such as H2)
 */
@ConfigurationProperties("grapevine.outbox")
public record OutboxProperties(@DefaultValue("embedded") Initialization initializeSchema) {
  /** The same values as in Spring Boot's {@code initialize-schema} settings. */
  public enum Initialization {
    ALWAYS,
    EMBEDDED,
    NEVER
  }
}
