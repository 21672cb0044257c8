package io.grapevine.llm;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The switch of the work type {@code inference}.
 *
 * @param enabled whether the worker of this machine offers its language models to the network; a
 *     requester accepts such jobs in any case
 */
@ConfigurationProperties("grapevine.llm")
public record LlmProperties(@DefaultValue("false") boolean enabled) {}
