package io.grapevine.llm;

import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerAutoConfiguration;
import io.grapevine.work.http.BoundedHttpClient;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** Adds the work type {@code inference} to a peer. */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@ConditionalOnBean(Peer.class)
@EnableConfigurationProperties({InferenceProperties.class, LlmProperties.class})
public class LlmAutoConfiguration {
  @Bean
  InferenceHandler grapevineInferenceHandler(
      LlmProperties llm,
      InferenceProperties properties,
      BoundedHttpClient client,
      Environment environment) {
    String key = properties.keyForServers();
    int slots = properties.slotsOr(environment.getProperty("OLLAMA_NUM_PARALLEL", ""));
    Map<String, String> aliases = properties.modelsByAlias();
    Executor background = probe -> Thread.ofVirtual().name("grapevine-models").start(probe);
    List<ModelServer> servers =
        properties.urls().stream()
            .map(
                url ->
                    new ModelServer(new ServerClient(client, url, key, slots, aliases), background))
            .toList();
    return new InferenceHandler(servers, llm.enabled());
  }
}
