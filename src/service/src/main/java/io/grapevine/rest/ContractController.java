package io.grapevine.rest;

import io.grapevine.rest.problem.Links;
import jakarta.annotation.security.PermitAll;
import org.springdoc.core.configuration.SpringDocConfiguration;
import org.springdoc.core.properties.SpringDocConfigProperties;
import org.springdoc.core.providers.ObjectMapperProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Serves the contract to Swagger UI and to generators of clients. */
@RestController
final class ContractController {

  /**
   * Serves the contract as JSON, which Swagger UI reads. Examples that point at localhost:8080 get
   * this peer's actual port.
   */
  @GetMapping(path = "/v3/api-docs", produces = MediaType.APPLICATION_JSON_VALUE)
  @PermitAll
  JsonNode json(ClientConnection connection) {
    String contract = Contract.json(Links.to("")).toString();
    return JsonMapper.shared()
        .readTree(
            contract.replace("//localhost:8080/", "//localhost:" + connection.localPort() + "/"));
  }

  @GetMapping(path = "/v3/api-docs.yaml", produces = "application/vnd.oai.openapi")
  @PermitAll
  String yaml() {
    return Contract.yaml(Links.to(""));
  }

  /** The beans that springdoc needs to serve Swagger UI while its generator is off. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBooleanProperty(name = "springdoc.api-docs.enabled", havingValue = false)
  static class SwaggerUiConfiguration {
    @Bean
    SpringDocConfiguration springDocConfiguration() {
      return new SpringDocConfiguration();
    }

    @Bean
    SpringDocConfigProperties springDocConfigProperties() {
      return new SpringDocConfigProperties();
    }

    @Bean
    ObjectMapperProvider springDocObjectMappers(SpringDocConfigProperties properties) {
      return new ObjectMapperProvider(properties);
    }
  }
}
