package io.grapevine.rest.server;

import io.grapevine.coordination.Caller;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.TimeText;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ArgumentResolver;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.Parameters;
import java.time.Instant;
import java.util.function.Function;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.format.FormatterRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Registers converters and resolvers for typed controller arguments: ids, work types, times and the
 * client. {@code ProblemAdvice} reports conversion errors to the client.
 */
@Configuration(proxyBeanMethods = false)
class RequestArguments implements WebMvcConfigurer {
  @Override
  public void addFormatters(FormatterRegistry registry) {
    add(registry, JobId.class, text -> JobId.parse(text).orElseThrow());
    add(registry, PeerId.class, Parameters::peerId);
    add(registry, WorkType.class, WorkType::new);
    add(registry, Integer.class, Integer::valueOf);
    add(registry, Long.class, Long::valueOf);
    add(registry, Instant.class, TimeText::instant);
  }

  /**
   * Registers a parser, and makes a repeated parameter fail to parse. By default, Spring would
   * silently use its first value.
   */
  private static <T> void add(
      FormatterRegistry registry, Class<T> type, Function<String, T> parser) {
    registry.addConverter(String.class, type, parser::apply);
    registry.addConverter(String[].class, type, values -> parser.apply(String.join(",", values)));
  }

  @Bean
  ArgumentResolver<ApiClient> clientResolver() {
    return new ArgumentResolver<>(ApiClient.class, ApiClient::new);
  }

  @Bean
  ArgumentResolver<ClientConnection> connectionResolver() {
    return new ArgumentResolver<>(ClientConnection.class, ClientConnection::new);
  }

  @Bean
  ArgumentResolver<Caller> callerResolver() {
    return new ArgumentResolver<>(Caller.class, Parameters::caller);
  }
}
