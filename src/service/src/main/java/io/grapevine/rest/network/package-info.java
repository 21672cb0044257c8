/**
 * The HTTP endpoints for operators: peers, members, work types, outcomes and diagnostic findings.
 */
@NullMarked
package io.grapevine.rest.network;

import org.jspecify.annotations.NullMarked;
