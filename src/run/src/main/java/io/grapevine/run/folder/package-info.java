/** Scans a folder and turns its files into blocks. Both ends of a run use it. */
@NullMarked
package io.grapevine.run.folder;

import org.jspecify.annotations.NullMarked;
