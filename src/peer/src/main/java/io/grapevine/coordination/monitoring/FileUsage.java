package io.grapevine.coordination.monitoring;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Statistics about the files in a store, for operators.
 *
 * @param storedBytes the total size of all files, counting each file once per client
 * @param resultBytes the total size of protected jobs, and of the result files and dead jobs' files
 *     that their clients have not released
 * @param maxResultBytes the limit on {@code resultBytes}, above which unprotected files are evicted
 * @param protectedBytes the part of {@code resultBytes} that cannot be evicted
 * @param protectedRatio how close that part is to its limit; at 1, new jobs are refused
 * @param lost the number of result files and dead jobs' files evicted for lack of space since
 *     startup
 * @param disposed the number of released files and successful jobs' payload files evicted for lack
 *     of space since startup
 * @param blockingBackup the marker file of a backup that prevents unused files from being deleted,
 *     if any
 */
public record FileUsage(
    long storedBytes,
    long resultBytes,
    long maxResultBytes,
    long protectedBytes,
    double protectedRatio,
    long lost,
    long disposed,
    Optional<Path> blockingBackup) {}
