/**
 * The {@code map} command, which runs one job for each file in a folder and saves the results.
 * Start reading at {@code MapRun}.
 */
@NullMarked
package io.grapevine.cli.map;

import org.jspecify.annotations.NullMarked;
