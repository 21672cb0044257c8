package io.grapevine.coordination.monitoring;

import java.nio.file.Path;
import java.util.Optional;

/**
 * What operators are told of the files in a store.
 *
 * @param storedBytes the size of all files, each counted once for each client
 * @param resultBytes the size of the results and of the files of dead jobs, unless they were
 *     released
 * @param maxResultBytes the limit above which those are deleted after their first hour
 * @param lost how many of those this peer has deleted for lack of room since its start
 * @param disposed how many released files and payloads of successes it has deleted for that reason
 * @param blockingBackup the mark of a backup, if that keeps unused files from being deleted
 */
public record FileUsage(
    long storedBytes,
    long resultBytes,
    long maxResultBytes,
    long lost,
    long disposed,
    Optional<Path> blockingBackup) {}
