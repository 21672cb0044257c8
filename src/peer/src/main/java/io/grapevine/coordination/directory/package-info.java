/** What a peer knows about other peers and about work types: names, descriptions and schemas. */
@NullMarked
package io.grapevine.coordination.directory;

import org.jspecify.annotations.NullMarked;
