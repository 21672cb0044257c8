/**
 * The attempts of one job, from its award to its outcome. This package does not know how workers
 * are chosen.
 */
@NullMarked
package io.grapevine.scheduler.attempt;

import org.jspecify.annotations.NullMarked;
