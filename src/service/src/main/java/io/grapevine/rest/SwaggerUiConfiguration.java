package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import org.springdoc.core.configuration.SpringDocConfiguration;
import org.springdoc.core.properties.SpringDocConfigProperties;
import org.springdoc.core.properties.SwaggerUiConfigProperties;
import org.springdoc.core.properties.SwaggerUiOAuthProperties;
import org.springdoc.core.providers.ObjectMapperProvider;
import org.springdoc.webmvc.ui.SwaggerIndexPageTransformer;
import org.springdoc.webmvc.ui.SwaggerIndexTransformer;
import org.springdoc.webmvc.ui.SwaggerWelcomeCommon;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.web.servlet.resource.TransformedResource;

/**
 * The beans that springdoc needs to serve Swagger UI while its own OpenAPI generation is disabled.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnBooleanProperty(name = "springdoc.api-docs.enabled", havingValue = false)
class SwaggerUiConfiguration {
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

  /** Adds a plugin to the script with which springdoc starts Swagger UI. */
  @Bean
  @ConditionalOnBooleanProperty("springdoc.swagger-ui.enabled")
  SwaggerIndexTransformer swaggerUiPlugin(
      SwaggerUiConfigProperties ui,
      SwaggerUiOAuthProperties oauth,
      SwaggerWelcomeCommon welcome,
      ObjectMapperProvider mappers)
      throws IOException {
    var usual = new SwaggerIndexPageTransformer(ui, oauth, welcome, mappers);
    String plugin =
        new ClassPathResource("swagger-plugin.js", Contract.class).getContentAsString(UTF_8);
    return (request, resource, chain) -> {
      Resource file = usual.transform(request, resource, chain);
      if (!"swagger-initializer.js".equals(resource.getFilename())) {
        return file;
      }
      String script =
          file.getContentAsString(UTF_8)
              .replace("plugins.DownloadUrl", "plugins.DownloadUrl, workTypesPlugin")
              .replace("plugins: [", "requestInterceptor: fixRequest, plugins: [");
      return new TransformedResource(resource, (script + plugin).getBytes(UTF_8));
    };
  }
}
