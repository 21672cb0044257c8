package io.grapevine.starter.settings;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The table in an application's own database that holds the jobs of its transactions, unless that
 * database is the store.
 *
 * @param initializeSchema when Grapevine creates the table: always, never, or embedded, which means
 *     in an embedded database such as H2
 */
@ConfigurationProperties("grapevine.outbox")
public record OutboxProperties(@DefaultValue("embedded") Initialization initializeSchema) {
  /** The values that Spring Boot's own {@code initialize-schema} settings have. */
  public enum Initialization {
    ALWAYS,
    EMBEDDED,
    NEVER
  }
}
