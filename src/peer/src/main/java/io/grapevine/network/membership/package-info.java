/**
 * Persists the network key and the member list, exchanges the list's statements with other peers,
 * and redeems invitations. The membership rules are in {@link io.grapevine.membership}.
 */
@NullMarked
package io.grapevine.network.membership;

import org.jspecify.annotations.NullMarked;
