/**
 * Creates, counts and joins the children of batches and of jobs that have split. {@link
 * io.grapevine.storage.parents.ParentWatch} runs each {@link
 * io.grapevine.storage.parents.ParentStep}.
 */
@NullMarked
package io.grapevine.storage.parents;

import org.jspecify.annotations.NullMarked;
