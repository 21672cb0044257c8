/**
 * Writes the histories of jobs. {@link io.grapevine.coordination.journal.LiveJobJournal} keeps live
 * jobs off the disk.
 */
@NullMarked
package io.grapevine.coordination.journal;

import org.jspecify.annotations.NullMarked;
