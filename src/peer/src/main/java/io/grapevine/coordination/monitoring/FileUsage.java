package io.grapevine.coordination.monitoring;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Statistics about the files in a store, for operators.
 *
 * @param storedBytes the total size of all files, counting each file once per client
 * @param resultBytes the total size of result files and dead jobs' files, excluding files that
 *     their clients have released
 * @param maxResultBytes the limit on {@code resultBytes}, above which files older than an hour are
 *     evicted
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
    long lost,
    long disposed,
    Optional<Path> blockingBackup) {}
