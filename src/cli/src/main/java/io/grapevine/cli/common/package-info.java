/**
 * Code shared by the commands: the terminal, the REST client with uploads and downloads, and the
 * local peer's settings.
 */
@NullMarked
package io.grapevine.cli.common;

import org.jspecify.annotations.NullMarked;
