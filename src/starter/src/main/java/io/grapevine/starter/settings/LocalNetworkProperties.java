package io.grapevine.starter.settings;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings for running a network in one process, for experiments. Each additional peer has its own
 * identity and loopback TCP port.
 *
 * @param workers number of additional worker peers to start in this process, for experiments
 */
@ConfigurationProperties("grapevine.local")
public record LocalNetworkProperties(@Bounds(min = 0, max = 64) @DefaultValue("0") int workers) {}
