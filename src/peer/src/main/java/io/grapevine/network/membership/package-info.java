/**
 * Keeps the key and the list of members in a file, shows and spreads the list's statements, and
 * redeems invitations. The decisions are made in {@link io.grapevine.membership}.
 */
@NullMarked
package io.grapevine.network.membership;

import org.jspecify.annotations.NullMarked;
