/**
 * Jobs that split into children: the format of a list of children, the joining of their results,
 * and the ports that the store implements for them.
 */
@NullMarked
package io.grapevine.coordination.tree;

import org.jspecify.annotations.NullMarked;
