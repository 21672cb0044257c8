package io.grapevine.rest.server;

import io.grapevine.rest.RestProperties;
import org.springframework.boot.actuate.autoconfigure.web.server.ConditionalOnManagementPort;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementServerProperties;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.ConfigurableWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/**
 * Applies the main port's protections to {@code management.server.port}, if that is a different
 * port. Actuator creates these beans in the management context, so the class deliberately has no
 * annotation that component scanning would pick up.
 */
@ConditionalOnManagementPort(ManagementPortType.DIFFERENT)
class ManagementPortConfiguration {

  @Bean
  FilterRegistrationBean<ForeignRequestFilter> foreignRequestFilter(RestProperties properties) {
    return new FilterRegistrationBean<>(new ForeignRequestFilter(properties.allowedHosts()));
  }

  @Bean
  WebServerFactoryCustomizer<TomcatServletWebServerFactory> connectorCustomizer(
      Environment settings) {
    return factory -> ServerConfiguration.customize(factory, settings);
  }

  /**
   * Binds the management port to the service's address by default. This runs after Spring Boot's
   * customizer, which would bind it to all interfaces.
   */
  @Bean
  @Order(1)
  WebServerFactoryCustomizer<ConfigurableWebServerFactory> addressOfTheService(
      ServerProperties service, ManagementServerProperties management) {
    return factory -> {
      if (management.getAddress() == null) {
        factory.setAddress(service.getAddress());
      }
    };
  }
}
