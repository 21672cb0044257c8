/** The built-in work type {@code echo}, for testing a network. */
@NullMarked
package io.grapevine.work.echo;

import org.jspecify.annotations.NullMarked;
