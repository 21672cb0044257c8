package io.grapevine.models;

import io.grapevine.config.PeerAutoConfiguration;
import io.grapevine.models.api.ModelPolicies;
import io.grapevine.models.worker.InferenceProperties;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Import;

/**
 * Plugs the feature into a peer. Its settings are checked, and its policies hold, also while it is
 * off.
 */
@AutoConfiguration(after = PeerAutoConfiguration.class)
@EnableConfigurationProperties({InferenceProperties.class, ModelsProperties.class})
@Import({ModelsConfiguration.class, ModelPolicies.class})
public class ModelsAutoConfiguration {}
