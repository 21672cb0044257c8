package io.grapevine.llm.api;

import io.grapevine.llm.worker.InferenceProperties;
import io.grapevine.llm.worker.RecentModels;
import io.grapevine.testing.Databases;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Adds the calls of this feature to the HTTP API of a {@code RestTest}, which has no peer. */
@Import({ModelsApi.class, ModelPolicies.class})
@EnableConfigurationProperties(InferenceProperties.class)
class ModelsSlice {
  @Bean
  UsageStore usageStore() {
    return new UsageStore(Databases.inMemory("llm"));
  }

  @Bean
  RecentModels recentModels() {
    return new RecentModels(System::nanoTime);
  }
}
