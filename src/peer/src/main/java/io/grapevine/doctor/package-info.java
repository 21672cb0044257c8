/**
 * Diagnoses why another machine is unreachable. Used by the service's doctor checks, and by the
 * command that joins a network, which runs without a peer.
 */
@NullMarked
package io.grapevine.doctor;

import org.jspecify.annotations.NullMarked;
