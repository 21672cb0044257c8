package io.grapevine.run;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the feature that runs commands.
 *
 * @param enabled whether this peer sends commands and can be lent for them
 * @param lendTo ids of the peers that may run commands here, for a machine that a tool sets up; if
 *     it is set, the command lend changes nothing
 */
@ConfigurationProperties("grapevine.run")
public record RunProperties(
    @DefaultValue("true") boolean enabled, @DefaultValue List<PeerId> lendTo) {}
