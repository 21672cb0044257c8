package io.grapevine.starter;

import io.grapevine.job.WorkType;
import io.grapevine.starter.settings.HttpProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.echo.EchoHandler;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.HttpEndpoint;
import io.grapevine.work.http.HttpForwardHandler;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.runner.HandlerCatalog;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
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
 * The work types of this peer: the beans and their annotated methods, one for each configured HTTP
 * endpoint, and those of the configured jar files.
 */
@Configuration(proxyBeanMethods = false)
class HandlerConfiguration {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final int ECHOES_MAX = 64;

  /** As a property or as an environment variable. */
  private static final Pattern SECRET =
      Pattern.compile("grapevine[._](http[._]endpoints.+headers|[a-z-]+[._](key|invitation)$)");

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
    return new EchoHandler(ECHOES_MAX);
  }

  @Bean
  BoundedHttpClient grapevineEndpointClient() throws NoSuchAlgorithmException {
    // The worker's slots already limit the number of connections.
    return new BoundedHttpClient(SSLContext.getDefault(), CONNECT_TIMEOUT, Integer.MAX_VALUE);
  }

  @Bean
  HandlerCatalog grapevineHandlerCatalog(
      List<WorkHandler> handlers,
      ConfigurableListableBeanFactory beans,
      PeerProperties peer,
      HttpProperties http,
      BoundedHttpClient client) {
    List<WorkHandler> all = new ArrayList<>(handlers);
    all.addAll(MethodHandler.findAll(beans));
    all.addAll(WorkTypeJars.load(peer.workTypeJars()));
    try {
      http.endpoints()
          .forEach(
              (name, endpoint) ->
                  all.add(new HttpForwardHandler(endpoint(name, endpoint), client)));
      return new HandlerCatalog(all);
    } catch (IllegalArgumentException wrong) {
      throw new StartupException("The work types are invalid: " + wrong.getMessage(), wrong);
    }
  }

  static HttpEndpoint endpoint(String name, HttpProperties.Endpoint configured) {
    String setting = "grapevine.http.endpoints." + name;
    String schema = configured.payloadSchema();
    String example = configured.example();
    if (schema != null && example == null) {
      throw new StartupException(
          "%s.payload-schema is set without %s.example; set a payload that fits the schema"
              .formatted(setting, setting));
    }
    return new HttpEndpoint(
        new WorkType(name),
        url(setting, configured.url()),
        configured.headers(),
        Objects.requireNonNullElse(
            configured.description(),
            "Posts the payload to an HTTP endpoint and returns its answer."),
        Objects.requireNonNullElse(schema, "true"),
        Objects.requireNonNullElse(example, "{\"message\": \"hello\"}"),
        configured.concurrency());
  }

  /** The URL may hold a key, so it is not repeated when it is wrong. */
  private static HttpUrl url(String setting, @Nullable String text) {
    try {
      return HttpUrl.parse(text == null ? "" : text);
    } catch (WorkException malformed) {
      throw new StartupException(
          "%s needs an http or https URL such as http://127.0.0.1:9000/work, without a user name; keys belong in %s.headers"
              .formatted(setting, setting));
    }
  }

  /** Actuator is optional in an application that embeds the peer. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(SanitizingFunction.class)
  static class ActuatorConfiguration {
    /**
     * Hides the headers of endpoints, and each setting {@code grapevine.*.key}, even if Actuator is
     * configured to show all values.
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
