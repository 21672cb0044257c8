package io.grapevine.starter.settings;

import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * A network in one process, for trials: further peers, each with its own identity and TCP port on
 * loopback.
 *
 * @param workers number of worker peers to start in the same process, for trials
 */
@ConfigurationProperties("grapevine.local")
public record LocalNetworkProperties(@Min(0) @Max(64) @DefaultValue("0") int workers) {}
