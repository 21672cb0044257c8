/**
 * A deterministic simulation, in which the production cores of many peers meet the faults of a
 * network and of other peers. {@link io.grapevine.simulation.World} is its clock. The rest is in
 * the tests of the module {@code peer}: {@code Simulation} draws a world from a seed, {@code
 * Network} has its links, {@code SimulatedPeer} is one peer, and {@code Safety} checks every step.
 */
@NullMarked
package io.grapevine.simulation;

import org.jspecify.annotations.NullMarked;
