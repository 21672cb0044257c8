/** Diagnoses common problems with a peer, and suggests how to fix them. */
@NullMarked
package io.grapevine.service.doctor;

import org.jspecify.annotations.NullMarked;
