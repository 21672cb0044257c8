/**
 * Jobs that split into children: the format of child lists, the joining of their results, and the
 * related storage interfaces.
 */
@NullMarked
package io.grapevine.coordination.tree;

import org.jspecify.annotations.NullMarked;
