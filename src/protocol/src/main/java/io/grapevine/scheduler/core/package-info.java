/** The state machine that drivers call. It joins the market, the dispatch and the attempts. */
@NullMarked
package io.grapevine.scheduler.core;

import org.jspecify.annotations.NullMarked;
