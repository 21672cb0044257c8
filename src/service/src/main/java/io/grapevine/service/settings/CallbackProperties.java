package io.grapevine.service.settings;

import io.grapevine.work.http.AllowedTarget;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of callbacks.
 *
 * @param allowedNetworks private or local networks, such as 10.0.0.0/8, or single ports, such as
 *     127.0.0.1/32:9000, to which callbacks may be sent
 */
@ConfigurationProperties("grapevine.callbacks")
public record CallbackProperties(@DefaultValue List<AllowedTarget> allowedNetworks) {}
