package io.grapevine.dashboard;

import io.grapevine.starter.settings.IdentityProperties;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/**
 * Starts the dashboard if a port is configured. It is disabled in tests, because several test
 * contexts would compete for the port.
 */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
@ConditionalOnProperty("grapevine.dashboard.port")
@ConditionalOnBooleanProperty(name = "grapevine.test", havingValue = false, matchIfMissing = true)
@EnableConfigurationProperties(DashboardProperties.class)
public class DashboardAutoConfiguration {
  @Bean
  Dashboard grapevineDashboard(
      DashboardProperties properties, IdentityProperties identity, BeanFactory beans) {
    return new Dashboard(
        properties.forService(identity.keyFile().resolveSibling("dashboard.key")), beans::getBean);
  }
}
