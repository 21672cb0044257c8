package io.grapevine.llm;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Enables or disables the work type {@code inference}.
 *
 * @param enabled whether this machine's worker offers its language models to the network; a
 *     requester accepts such jobs regardless of this setting
 */
@ConfigurationProperties("grapevine.llm")
public record LlmProperties(@DefaultValue("false") boolean enabled) {}
