/**
 * Whole peers, with the real store, on disks that are slow, full, failing, or lose power.
 *
 * <p>{@link io.grapevine.disk.FaultyDisk} mounts a file system in memory through FUSE, so that the
 * faults also reach SQLite's native code. It counts the <em>steps</em> that change something, and a
 * fault strikes at a chosen step. {@link io.grapevine.disk.DiskFaults} first counts the steps of a
 * workload without a fault, and then repeats the workload with faults at steps that a seed chooses.
 * The workloads check only what a client is promised, and know nothing of the layout of a store.
 *
 * <p>{@code -Ddisk.trials=N} sets the number of faults for each workload, and {@code
 * -Ddisk.trials=all} tries every fault at every step. {@code -Ddisk.seed=N} chooses other steps
 * than the usual ones. Threads interleave differently each time, so a step may shift by a few.
 */
@NullMarked
package io.grapevine.disk;

import org.jspecify.annotations.NullMarked;
