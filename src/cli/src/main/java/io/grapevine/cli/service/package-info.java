/**
 * Runs the peer in the background: as a service of systemd or launchd, or as a plain process.
 * {@link io.grapevine.cli.service.PeerService} is the entry point.
 */
@NullMarked
package io.grapevine.cli.service;

import org.jspecify.annotations.NullMarked;
