package io.grapevine.run;

import io.grapevine.run.api.RunsRefused;
import io.grapevine.starter.PeerAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Import;

/** Plugs the feature into a peer, or refuses its jobs if the feature is switched off. */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@EnableConfigurationProperties(RunProperties.class)
@Import({RunConfiguration.class, RunsRefused.class})
public class RunAutoConfiguration {}
