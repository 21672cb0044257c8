package io.grapevine.rest.server;

import io.grapevine.rest.Feature;
import jakarta.annotation.security.PermitAll;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.config.annotation.ResourceHandlerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Serves the web UI modules of the features, and tells the web UI which of them to load. */
@RestController
final class WebUiModules implements WebMvcConfigurer {
  private final List<Feature> features;

  WebUiModules(ObjectProvider<Feature> features) {
    this.features = features.stream().filter(one -> file(one, "index.js").exists()).toList();
  }

  @GetMapping(path = "/page/features.json", produces = MediaType.APPLICATION_JSON_VALUE)
  @PermitAll
  List<String> names() {
    return features.stream().map(Feature::name).sorted().toList();
  }

  @Override
  public void addResourceHandlers(ResourceHandlerRegistry registry) {
    for (Feature feature : features) {
      registry
          .addResourceHandler("/page/" + feature.name() + "/**")
          .addResourceLocations(file(feature, ""))
          // Last-Modified is useless, since a reproducible build gives every file the same fixed
          // date.
          .setUseLastModified(false);
    }
  }

  private static ClassPathResource file(Feature feature, String name) {
    return new ClassPathResource("static/" + name, feature.anchor());
  }
}
