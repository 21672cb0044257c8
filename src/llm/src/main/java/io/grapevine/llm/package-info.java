/**
 * The work type {@code inference}, which passes one request to a model server on the worker's
 * machine.
 *
 * <p>{@link io.grapevine.llm.InferenceHandler} routes jobs by model. {@code ServerWatch} tracks the
 * available servers and models, and {@code ModelServer} sends the request.
 */
@NullMarked
package io.grapevine.llm;

import org.jspecify.annotations.NullMarked;
