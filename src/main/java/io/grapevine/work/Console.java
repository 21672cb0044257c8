package io.grapevine.work;

import java.io.OutputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The standard streams of a running job, which its owner can follow and feed.
 *
 * @param stdout a file that only grows, and that the job cannot replace
 * @param stderr another such file
 * @param stdin null if the job takes no input. A write may block, and closing it ends the input.
 *     The number of its bytes is kept in a file beside {@code stdout}, for a restart
 */
public record Console(Path stdout, Path stderr, @Nullable OutputStream stdin) {
  /** The beginning of an output that is never discarded, in bytes. */
  public static final long KEPT_BYTES = 1L << 30;
}
