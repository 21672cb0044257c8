/**
 * What the commands share: the terminal, the REST client with its uploads and downloads, and the
 * settings of the local peer.
 */
@NullMarked
package io.grapevine.cli.common;

import org.jspecify.annotations.NullMarked;
