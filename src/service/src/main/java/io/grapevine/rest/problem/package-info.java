/**
 * Errors as RFC 9457 problems. {@link io.grapevine.rest.problem.ProblemType} is the closed list,
 * and {@link io.grapevine.rest.problem.ProblemException} ends a call with one of them.
 *
 * <p>{@code ProblemAdvice} maps exceptions of Spring MVC, {@code ProblemErrorController} errors
 * that the servlet container dispatches, and {@link
 * io.grapevine.rest.problem.ProblemErrorReportValve} those before any servlet.
 */
@NullMarked
package io.grapevine.rest.problem;

import org.jspecify.annotations.NullMarked;
