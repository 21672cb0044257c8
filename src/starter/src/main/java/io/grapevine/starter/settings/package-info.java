/** The settings of a peer, one record for each group, and the check that refuses wrong ones. */
@NullMarked
package io.grapevine.starter.settings;

import org.jspecify.annotations.NullMarked;
