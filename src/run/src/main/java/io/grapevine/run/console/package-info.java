/**
 * The standard streams of a run, on two kinds of {@linkplain
 * io.grapevine.coordination.channel.JobChannel channel}. A channel ends with its connection, so the
 * console adds offsets: whichever end has received bytes says where the next channel continues.
 * {@link io.grapevine.run.console.OutputCursor} is that place in the output, and {@link
 * io.grapevine.run.console.RunInput} keeps it for the input.
 */
@NullMarked
package io.grapevine.run.console;

import org.jspecify.annotations.NullMarked;
