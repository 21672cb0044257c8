/** The ports for channels, which are byte streams between a client and a running command. */
@NullMarked
package io.grapevine.run.channel;

import org.jspecify.annotations.NullMarked;
