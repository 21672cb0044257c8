package io.grapevine.rest.contract;

import static java.util.Objects.requireNonNull;

import io.grapevine.rest.access.Right;
import io.swagger.v3.oas.models.OpenAPI;
import io.swagger.v3.oas.models.Operation;
import io.swagger.v3.oas.models.PathItem;
import io.swagger.v3.oas.models.Paths;
import io.swagger.v3.oas.models.info.Info;
import io.swagger.v3.oas.models.media.JsonSchema;
import io.swagger.v3.oas.models.media.MediaType;
import io.swagger.v3.oas.models.responses.ApiResponse;
import io.swagger.v3.oas.models.security.SecurityRequirement;
import io.swagger.v3.oas.models.security.SecurityScheme;
import io.swagger.v3.oas.models.tags.Tag;
import java.net.URI;
import java.util.List;
import java.util.TreeMap;
import org.springdoc.core.customizers.OpenApiCustomizer;
import org.springdoc.core.customizers.ServerBaseUrlCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The frame of the contract, and settings of springdoc. */
@Configuration(proxyBeanMethods = false)
class ContractConfiguration {
  private static final String DESCRIPTION =
      """
      Grapevine coordinates work between peers by gossip. Submit a job to any peer: it gossips an \
      offer, the peers that can do the work bid, the best bidder gets the job, another one takes \
      over when it fails, and the outcome is broadcast to everyone.

      Times are RFC 3339, durations ISO 8601 (in requests also 30s, 5m, 2h), \
      peer ids base58. Every error is a problem as RFC \
      9457 defines it, of a type that is listed at /problems.\
      """;

  @Bean
  OpenAPI contractFrame() {
    return new OpenAPI()
        .info(new Info().title("Grapevine").version("1").description(DESCRIPTION))
        .tags(
            List.of(
                new Tag().name("jobs").description("Submit and follow jobs."),
                new Tag()
                    .name("batches")
                    .description("Submit thousands of items at once and stream their results."),
                new Tag().name("crawls").description("Fetch pages and those to which they link."),
                new Tag().name("access").description("Keys and rights."),
                new Tag().name("network").description("This peer and those that it knows."),
                new Tag().name("problems").description("The types of problems.")));
  }

  /** The path at which the client sees this service. Its host is that of the contract. */
  @Bean
  ServerBaseUrlCustomizer serverPath() {
    return (url, request) -> {
      String path = URI.create(url).getRawPath();
      return path.isEmpty() ? "/" : path;
    };
  }

  /** Runs last: adds problems and nullness, and sorts, so that each run gives the same text. */
  @Bean
  OpenApiCustomizer contractCompletion(RecordSchemas schemas, ProblemResponses problems) {
    return contract -> {
      problems.addComponents(contract.getComponents());
      schemas.complete(contract.getComponents());
      contract.getComponents().setSchemas(new TreeMap<>(contract.getComponents().getSchemas()));
      Paths sorted = new Paths();
      new TreeMap<>(contract.getPaths()).forEach(sorted::addPathItem);
      contract.setPaths(sorted);
      addJsonContent(contract);
      addRights(contract);
      nameCrawls(contract);
    };
  }

  /** The calls for a batch have a second path for crawls, where they get names of their own. */
  private static void nameCrawls(OpenAPI contract) {
    contract
        .getPaths()
        .forEach(
            (path, calls) -> {
              for (Operation call : calls.readOperations()) {
                // springdoc numbers the second one.
                call.setOperationId(call.getOperationId().replaceFirst("_[0-9]+$", ""));
                if (path.startsWith("/api/v1/crawls/")) {
                  call.tags(List.of("crawls"))
                      .operationId(call.getOperationId().replace("Batch", "Crawl"))
                      .summary(call.getSummary().replace("batch", "crawl"));
                }
              }
            });
  }

  /** Adds the right that each call needs. */
  private static void addRights(OpenAPI contract) {
    contract
        .getComponents()
        .addSecuritySchemes(
            "key",
            new SecurityScheme()
                .type(SecurityScheme.Type.HTTP)
                .scheme("bearer")
                .description(
                    "A key of this peer, or a token of its OIDC issuer. Not needed on loopback"
                        + " unless keys are configured. Each call names the right that it needs:"
                        + " admin includes submit, and submit includes read."));
    contract
        .getPaths()
        .forEach(
            (path, calls) ->
                calls
                    .readOperationsMap()
                    .forEach(
                        (method, call) -> {
                          Right needed = Right.neededFor(method.name(), path);
                          call.setSecurity(
                              needed == null
                                  ? List.of()
                                  : List.of(
                                      new SecurityRequirement()
                                          .addList("key", needed.authority())));
                        }));
  }

  /** A JSON payload or result is any value, which annotations cannot say. */
  private static void addJsonContent(OpenAPI contract) {
    for (String name : List.of("payload", "result")) {
      PathItem path = requireNonNull(contract.getPaths().get("/api/v1/jobs/{id}/" + name));
      ApiResponse body = requireNonNull(path.getGet().getResponses().get("200"));
      body.getContent().addMediaType("application/json", new MediaType().schema(new JsonSchema()));
    }
  }
}
