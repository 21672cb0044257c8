/** What a worker reports about a command, during it and after it. */
@NullMarked
package io.grapevine.run.result;

import org.jspecify.annotations.NullMarked;
