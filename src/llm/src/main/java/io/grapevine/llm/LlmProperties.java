package io.grapevine.llm;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The switch of the feature for language models.
 *
 * @param enabled whether this peer offers the models of its machine, and has the APIs of OpenAI,
 *     Anthropic and Ollama
 */
@ConfigurationProperties("grapevine.llm")
public record LlmProperties(@DefaultValue("true") boolean enabled) {}
