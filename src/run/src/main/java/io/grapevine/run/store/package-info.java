/**
 * What the peer keeps of its user's runs: a row for each run and item in its database, a folder for
 * each run with the base of its merge and its undo log, and a cache for each project.
 */
@NullMarked
package io.grapevine.run.store;

import org.jspecify.annotations.NullMarked;
