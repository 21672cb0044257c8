/** The front door for operators: peers, members, work types, outcomes and findings. */
@NullMarked
package io.grapevine.rest.network;

import org.jspecify.annotations.NullMarked;
