/** The port for HTTP calls between peers. */
@NullMarked
package io.grapevine.coordination.channel;

import org.jspecify.annotations.NullMarked;
