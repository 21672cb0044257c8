package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobReader;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessRules;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Forwards HTTP calls to other peers, and accepts those that other peers forward. */
@Configuration(proxyBeanMethods = false)
@Import(RequesterForwarding.class)
class ForwardedCallsConfiguration {

  @Bean
  Callers callers(Access access, AccessRules rules, PeerNames names) {
    return new Callers(access, rules, names.self());
  }

  @Bean
  WebMvcConfigurer jobGate(
      CoordinationService service,
      JobReader store,
      PeerHttp peers,
      Callers callers,
      RequesterForwarding forwarding,
      ForwardedCallsConnector connector,
      RestProperties properties,
      @Value("${server.servlet.context-path:}") String contextPath) {
    peers.serve(connector::address, contextPath.replaceAll("/+$", ""));
    return new WebMvcConfigurer() {
      @Override
      public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(
            new JobGate(service, store, callers, forwarding, properties.maxWait()));
      }
    };
  }
}
