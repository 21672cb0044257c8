/**
 * Writes the histories of jobs. {@link io.grapevine.coordination.store.LiveJobStore} keeps live
 * jobs off the disk.
 */
@NullMarked
package io.grapevine.coordination.store;

import org.jspecify.annotations.NullMarked;
