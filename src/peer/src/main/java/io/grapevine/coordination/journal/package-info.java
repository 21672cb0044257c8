/**
 * Writes the histories of jobs and reads the results of batches. {@link
 * io.grapevine.coordination.journal.LiveJobJournal} keeps live jobs off the disk.
 */
@NullMarked
package io.grapevine.coordination.journal;

import org.jspecify.annotations.NullMarked;
