/** Installs the program, and makes its JVM start quickly and with the right options. */
@NullMarked
package io.grapevine.cli.launcher;

import org.jspecify.annotations.NullMarked;
