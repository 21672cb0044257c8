package io.grapevine.models.api;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.rest.problem.Api;
import io.grapevine.models.RecentModels;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.function.RequestPredicates;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/** By what others recognise this peer: workers that look for model servers, and clients. */
@Configuration(proxyBeanMethods = false)
class InferenceConfiguration {
  private static final String HEADER = "Grapevine-Peer";

  @Bean
  RecentModels recentModels() {
    return new RecentModels(System::nanoTime);
  }

  /**
   * Adds the name of this peer to all responses of the APIs for models, also to errors. So a worker
   * does not take this peer for a model server.
   *
   * @param service absent when the web server starts
   */
  @Bean
  FilterRegistrationBean<Filter> peerHeader(ObjectProvider<CoordinationService> service) {
    FilterRegistrationBean<Filter> registration =
        new FilterRegistrationBean<>(
            (request, response, chain) -> {
              if (Api.of((HttpServletRequest) request) != Api.GRAPEVINE) {
                ((HttpServletResponse) response)
                    .setHeader(HEADER, service.getObject().names().own());
              }
              chain.doFilter(request, response);
            });
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
    return registration;
  }

  @Bean
  FilterRegistrationBean<EncodedModelNameFilter> encodedModelNames() {
    var registration = new FilterRegistrationBean<>(new EncodedModelNameFilter());
    registration.addUrlPatterns("/v1/models/*");
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 2);
    return registration;
  }

  /** Ollama's own client first asks here whether a server runs. It wants JSON, unlike a browser. */
  @Bean
  RouterFunction<ServerResponse> heartbeat() {
    return RouterFunctions.route(
        RequestPredicates.path("/")
            .and(
                RequestPredicates.headers(
                    headers -> headers.accept().contains(MediaType.APPLICATION_JSON))),
        _ -> ServerResponse.ok().build());
  }
}
