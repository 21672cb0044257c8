package io.grapevine.starter.settings;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * A network in one process, for trials: further peers, each with its own identity and TCP port on
 * loopback.
 *
 * @param workers number of worker peers to start in the same process, for trials
 */
@ConfigurationProperties("grapevine.local")
public record LocalNetworkProperties(@Bounds(min = 0, max = 64) @DefaultValue("0") int workers) {}
