/** The ports for byte streams from a client to a running job, and for HTTP calls between peers. */
@NullMarked
package io.grapevine.coordination.channel;

import org.jspecify.annotations.NullMarked;
