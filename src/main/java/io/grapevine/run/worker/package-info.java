/**
 * The built-in work type {@code run}: a command of another machine runs here.
 *
 * <p>{@link io.grapevine.run.worker.Lending} says for which peers. A command is no child that needs
 * this process: a small shell script supervises it, and all its state is in files. So it survives a
 * restart of the peer.
 */
@NullMarked
package io.grapevine.run.worker;

import org.jspecify.annotations.NullMarked;
