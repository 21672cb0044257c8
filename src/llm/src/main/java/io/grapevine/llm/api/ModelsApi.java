package io.grapevine.llm.api;

import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.llm.worker.InferenceProperties;
import io.grapevine.rest.ArgumentResolver;
import io.grapevine.rest.Feature;
import io.grapevine.rest.problem.CompatibleApi;
import io.grapevine.rest.problem.CompatibleApis;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.function.RequestPredicates;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/** What the feature adds to the HTTP API and to the web UI. */
@Configuration(proxyBeanMethods = false)
@Import({
  InferenceController.class,
  ModelController.class,
  ModelDirectory.class,
  UsageController.class
})
public class ModelsApi {
  private static final String HEADER = "Grapevine-Peer";

  @Bean
  Feature modelsFeature() {
    return new Feature("models", ModelsApi.class);
  }

  @Bean
  CompatibleApi openAiApi() {
    return Vendor.OPENAI;
  }

  @Bean
  CompatibleApi anthropicApi() {
    return Vendor.ANTHROPIC;
  }

  @Bean
  CompatibleApi ollamaApi() {
    return Vendor.OLLAMA;
  }

  @Bean
  UsageMeters usageMeters(MeterRegistry registry, InferenceProperties properties) {
    return new UsageMeters(registry, properties.metersByKey());
  }

  /**
   * Adds the name of this peer to all responses of the APIs for models, also to errors. So a worker
   * does not take this peer for a model server.
   *
   * @param names absent when the web server starts
   */
  @Bean
  FilterRegistrationBean<Filter> peerHeader(ObjectProvider<PeerNames> names) {
    FilterRegistrationBean<Filter> registration =
        new FilterRegistrationBean<>(
            (request, response, chain) -> {
              if (CompatibleApis.of((HttpServletRequest) request).orElse(null) instanceof Vendor) {
                ((HttpServletResponse) response).setHeader(HEADER, names.getObject().own());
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

  @Bean
  ArgumentResolver<InferenceBody> inferenceBodyResolver(Spool spool) {
    return new ArgumentResolver<>(
        InferenceBody.class, request -> InferenceBody.receive(request, spool));
  }
}
