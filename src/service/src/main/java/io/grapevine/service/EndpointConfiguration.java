package io.grapevine.service;

import io.grapevine.job.WorkType;
import io.grapevine.network.membership.Membership;
import io.grapevine.os.GpuPool;
import io.grapevine.os.NvidiaGpus;
import io.grapevine.service.settings.HttpProperties;
import io.grapevine.service.settings.ProcessProperties;
import io.grapevine.starter.handlers.HandlerSource;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.SlotTasks;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.command.CommandHandler;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.EndpointSlots;
import io.grapevine.work.http.HttpEndpoint;
import io.grapevine.work.http.HttpForwardHandler;
import io.grapevine.work.http.HttpUrl;
import java.net.URI;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Registers a work type for each task, and each configured HTTP endpoint and command. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties({HttpProperties.class, ProcessProperties.class})
class EndpointConfiguration {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  @Bean
  BoundedHttpClient grapevineEndpointClient() throws NoSuchAlgorithmException {
    // The worker's slots already limit the number of connections.
    return new BoundedHttpClient(SSLContext.getDefault(), CONNECT_TIMEOUT, Integer.MAX_VALUE);
  }

  @Bean
  HandlerSource grapevineTasks(Optional<SlotTasks> tasks, Membership membership) {
    tasks.ifPresent(it -> it.deployments().accept(peer -> membership.payeeOf(peer).toText()));
    return tasks.orElse(SlotTasks.NONE)::handlers;
  }

  @Bean
  HandlerSource grapevineEndpoints(HttpProperties http, BoundedHttpClient client) {
    Map<URI, EndpointSlots> slots = new HashMap<>();
    return () ->
        http.endpoints().entrySet().stream()
            .map(one -> endpoint(one.getKey(), one.getValue()))
            .map(
                it ->
                    new HttpForwardHandler(
                        it,
                        client,
                        slots.computeIfAbsent(it.url().uri(), _ -> new EndpointSlots(it, client))))
            .toList();
  }

  @Bean
  HandlerSource grapevineCommands(ProcessProperties process, Optional<SlotTasks> tasks) {
    GpuPool gpus =
        new GpuPool(NvidiaGpus.ofThisProcess().devices(), tasks.orElse(SlotTasks.NONE).heldGpus());
    return () ->
        process.commands().entrySet().stream()
            .map(
                one ->
                    new CommandHandler(
                        new WorkType(one.getKey()),
                        one.getValue().arguments(),
                        one.getValue().concurrency(),
                        Path.of("").toAbsolutePath(),
                        gpus))
            .toList();
  }

  private static HttpEndpoint endpoint(String name, HttpProperties.Endpoint configured) {
    String setting = "grapevine.http.endpoints." + name;
    String schema = configured.payloadSchema();
    String example = configured.example();
    return new HttpEndpoint(
        new WorkType(name),
        url(setting, configured.url()),
        configured.headers(),
        Objects.requireNonNullElse(
            configured.description(),
            "Posts the payload to an HTTP endpoint and returns its answer."),
        Objects.requireNonNullElse(schema, "true"),
        configured.enforceSchema(),
        example == null && schema == null ? "{\"message\": \"hello\"}" : example,
        configured.concurrency());
  }

  /**
   * Parses an endpoint's URL. The error message omits the URL, because it may contain an API key.
   */
  private static HttpUrl url(String setting, @Nullable String text) {
    try {
      return HttpUrl.parse(text == null ? "" : text);
    } catch (WorkFailedException malformed) {
      throw new StartupException(
          "%s needs an http or https URL such as http://127.0.0.1:9000/work, without a user name; keys belong in %s.headers"
              .formatted(setting, setting));
    }
  }
}
