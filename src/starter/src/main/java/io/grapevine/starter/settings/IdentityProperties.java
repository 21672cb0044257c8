package io.grapevine.starter.settings;

import java.nio.file.Path;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The identity of this peer.
 *
 * @param keyFile file with the private key that identifies this peer; created on first startup and
 *     never overwritten
 */
@ConfigurationProperties("grapevine.identity")
public record IdentityProperties(@DefaultValue("data/peer.key") Path keyFile) {}
