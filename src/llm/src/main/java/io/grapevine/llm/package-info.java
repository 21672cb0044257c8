/**
 * The feature {@code models}: language models on any machine of the network. {@link
 * io.grapevine.llm.LlmAutoConfiguration} plugs it in; the service does not know it. The package
 * {@code api} has the HTTP calls.
 *
 * <p>The work type {@code inference}, {@link io.grapevine.llm.worker.InferenceHandler}, asks a
 * model server of this machine. {@code ServerWatch} follows which servers and models are there,
 * {@code ModelServer} knows how busy and how fast each is, and {@code ServerCall} makes one
 * request. {@code OllamaRequest} and {@code OllamaAnswer} translate Ollama's API for servers that
 * only know OpenAI's. {@code PullHandler} is the work type that downloads a model.
 */
@NullMarked
package io.grapevine.llm;

import org.jspecify.annotations.NullMarked;
