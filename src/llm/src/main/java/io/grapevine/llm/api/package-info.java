/**
 * The front door for language models: OpenAI's, Anthropic's and Ollama's HTTP APIs.
 *
 * <p>Each call becomes a live job of the type {@code inference}, whose worker passes it on to its
 * model server. So a client finds the models of all machines at any peer, and every program that
 * can use one of these APIs can use Grapevine.
 */
@NullMarked
package io.grapevine.llm.api;

import org.jspecify.annotations.NullMarked;
