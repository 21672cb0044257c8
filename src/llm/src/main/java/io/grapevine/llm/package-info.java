/**
 * The work type {@code inference}, which passes one request to a model server on the worker's
 * machine.
 *
 * <p>{@link io.grapevine.llm.InferenceHandler} routes the jobs by their model. {@code ServerWatch}
 * follows which servers and models are there, and {@code ModelServer} makes the request.
 */
@NullMarked
package io.grapevine.llm;

import org.jspecify.annotations.NullMarked;
