package io.grapevine.run;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the feature that runs commands.
 *
 * @param enabled whether this peer sends commands and can be lent for them; in an application that
 *     embeds a peer, the default is false
 */
@ConfigurationProperties("grapevine.run")
public record RunProperties(@DefaultValue("true") boolean enabled) {}
