/** Decides which waiting job or lane gets which slot, and when to ask for more slots. */
@NullMarked
package io.grapevine.scheduler.dispatch;

import org.jspecify.annotations.NullMarked;
