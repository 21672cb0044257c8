package io.grapevine.starter;

import io.grapevine.starter.handlers.HandlerSource;
import io.grapevine.starter.handlers.MethodHandler;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.echo.EchoHandler;
import io.grapevine.work.runner.HandlerCatalog;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import tools.jackson.databind.json.JsonMapper;

/**
 * Collects this peer's work types from handler beans, annotated methods and every {@link
 * HandlerSource}.
 */
@Configuration(proxyBeanMethods = false)
class HandlerConfiguration {
  private static final int MAX_ECHOES = 64;

  /** Matches the names of secret settings, in both property and environment variable form. */
  private static final Pattern SECRET =
      Pattern.compile(
          "grapevine[._](http[._]endpoints.+headers|[a-z-]+[._](key|invitation)$|storage[._](url|password)$)");

  @Bean
  Payloads grapevinePayloads(BeanFactory beans, PeerProperties peer) {
    ObjectProvider<JsonMapper> mappers = beans.getBeanProvider(JsonMapper.class);
    try {
      return new Payloads(
          peer.mapper() != null
              ? beans.getBean(peer.mapper(), JsonMapper.class)
              : mappers.getIfAvailable(() -> JsonMapper.builder().findAndAddModules().build()));
    } catch (NoSuchBeanDefinitionException unclear) {
      throw new StartupException(
          "Set grapevine.mapper to the name of the JsonMapper bean for payloads.", unclear);
    }
  }

  @Bean
  EchoHandler grapevineEchoHandler() {
    return new EchoHandler(MAX_ECHOES);
  }

  @Bean
  HandlerCatalog grapevineHandlerCatalog(
      List<WorkHandler> handlers,
      ConfigurableListableBeanFactory beans,
      List<HandlerSource> further) {
    List<WorkHandler> all = new ArrayList<>(handlers);
    all.addAll(MethodHandler.findAll(beans));
    try {
      further.forEach(source -> all.addAll(source.handlers()));
      return new HandlerCatalog(all);
    } catch (IllegalArgumentException wrong) {
      throw new StartupException("The work types are invalid: " + wrong.getMessage(), wrong);
    }
  }

  /** Actuator is optional in an application that embeds the peer. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(SanitizingFunction.class)
  static class ActuatorConfiguration {
    /**
     * Masks endpoint headers, invitations and every {@code grapevine.*.key} setting, even if
     * Actuator is configured to show all values.
     */
    @Bean
    SanitizingFunction grapevineHiddenKeys() {
      return setting ->
          SECRET.matcher(setting.getLowerCaseKey()).lookingAt()
              ? setting.withSanitizedValue()
              : setting;
    }
  }
}
