/** Carries channels on libp2p streams, and routes each one to the attempt that serves it. */
@NullMarked
package io.grapevine.run.channel.stream;

import org.jspecify.annotations.NullMarked;
