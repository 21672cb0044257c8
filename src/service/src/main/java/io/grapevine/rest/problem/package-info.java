/**
 * Error responses in the RFC 9457 problem format. {@link io.grapevine.rest.problem.ProblemType}
 * lists all types, and {@link io.grapevine.rest.problem.ProblemException} aborts a request with one
 * of them.
 *
 * <p>{@code ProblemAdvice} handles exceptions in Spring MVC, {@code ProblemErrorController} handles
 * the servlet container's error dispatches, and {@link
 * io.grapevine.rest.problem.ProblemErrorReportValve} handles requests that never reach a servlet.
 */
@NullMarked
package io.grapevine.rest.problem;

import org.jspecify.annotations.NullMarked;
