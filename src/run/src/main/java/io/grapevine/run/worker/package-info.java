/**
 * The built-in work type {@code run}: a command of another machine runs here.
 *
 * <p>{@link io.grapevine.run.sandbox.Lending} says for which peers.
 *
 * <p>To read the code, begin with {@code Execution}, which takes one attempt from its start to its
 * result. It runs in a {@code Slot}, which has the workspace, the sandbox and the {@code
 * Supervisor}. The items of a sweep pass a slot on through {@code IdleSlots}, and start through its
 * {@code ItemShell}.
 */
@NullMarked
package io.grapevine.run.worker;

import org.jspecify.annotations.NullMarked;
