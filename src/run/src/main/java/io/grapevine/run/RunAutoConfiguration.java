package io.grapevine.run;

import io.grapevine.run.api.RunsRefused;
import io.grapevine.run.awake.SleepInhibitor;
import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Plugs the feature into a peer, or refuses its jobs if the feature is switched off. */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@EnableConfigurationProperties(RunProperties.class)
@Import({RunConfiguration.class, RunsRefused.class})
public class RunAutoConfiguration {
  /** Work of any type keeps the machine awake, so this bean exists even if the feature is off. */
  @Bean
  @ConditionalOnBean(Peer.class)
  SleepInhibitor grapevineSleepInhibitor(Peer peer) {
    return SleepInhibitor.start(peer.coordination()::isWorking);
  }
}
