/**
 * Finds out why another machine cannot be reached. The doctor of the service uses it, and so does
 * the command that joins a network, which has no running peer.
 */
@NullMarked
package io.grapevine.doctor;

import org.jspecify.annotations.NullMarked;
