package com.example.studio;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** What the studio and its workers must agree on: the payload, the result and their JSON. */
@Configuration
class JobFormat {
  record Scene(String title, int frameCount) {}

  record Film(String fileName, int seconds) {}

  @Bean(defaultCandidate = false)
  JsonMapper jobMapper() {
    return JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();
  }
}
