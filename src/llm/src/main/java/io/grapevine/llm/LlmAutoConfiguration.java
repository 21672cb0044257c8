package io.grapevine.llm;

import io.grapevine.llm.api.ModelPolicies;
import io.grapevine.llm.worker.InferenceProperties;
import io.grapevine.starter.PeerAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Import;

/**
 * Plugs the feature into a peer. Its settings are checked, and its policies hold, also while it is
 * off.
 */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@EnableConfigurationProperties({InferenceProperties.class, LlmProperties.class})
@Import({LlmConfiguration.class, ModelPolicies.class})
public class LlmAutoConfiguration {}
