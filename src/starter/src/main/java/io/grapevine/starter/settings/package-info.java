/** The settings of a peer, as one record per group, and their validation. */
@NullMarked
package io.grapevine.starter.settings;

import org.jspecify.annotations.NullMarked;
