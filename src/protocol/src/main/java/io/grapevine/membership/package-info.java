/**
 * Decides who belongs to the private network, without a central server. Administrators sign each
 * {@link io.grapevine.membership.Statement}, and {@link io.grapevine.membership.MemberList} decides
 * from a set of them which peers are members.
 */
@NullMarked
package io.grapevine.membership;

import org.jspecify.annotations.NullMarked;
