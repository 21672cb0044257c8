/** The messages of the block protocol, which are generated from {@code blocks.proto}. */
@NullMarked
package io.grapevine.files.wire;

import org.jspecify.annotations.NullMarked;
