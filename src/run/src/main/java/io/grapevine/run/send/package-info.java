/**
 * The way there: finds the files that go along with a run, and writes them straight into the peer's
 * block store. The worker fetches from there what it lacks.
 */
@NullMarked
package io.grapevine.run.send;

import org.jspecify.annotations.NullMarked;
