package io.grapevine.run.api;

import io.grapevine.rest.Feature;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** What the feature adds to the HTTP API and to the page. */
@Configuration(proxyBeanMethods = false)
@Import({
  ChannelController.class,
  ConsoleController.class,
  RequestWatches.class,
  LendingController.class,
  RunsController.class,
  WorkspaceController.class,
  RunAccess.class,
  RunPolicy.class
})
public class RunApi {
  @Bean
  Feature runFeature() {
    return new Feature("run", RunApi.class);
  }

  @Bean
  ServletRegistrationBean<PythonPackage> pythonPackage() {
    return new ServletRegistrationBean<>(
        new PythonPackage(), PythonPackage.SOURCES, PythonPackage.WHEEL);
  }
}
