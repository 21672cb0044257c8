package io.grapevine.coordination.machine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.Disk;
import io.grapevine.limits.Comparables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A period during which this machine accepts no work, set by its owner with {@code grapevine
 * pause}. The end is stored as a wall-clock time, so a pause survives a restart and also elapses
 * while the machine sleeps. Thread-safe.
 */
public final class MachinePause {
  /** Maximum length of a pause. */
  public static final Duration MAX_LENGTH = Duration.ofSeconds(MachinePause.MAX_SECONDS);

  /** Maximum length of a pause (one week), as a compile-time constant for use in annotations. */
  public static final long MAX_SECONDS = 7 * 24 * 3_600;

  private static final Logger LOG = LoggerFactory.getLogger(MachinePause.class);

  private final @Nullable Path file;
  private final InstantSource clock;
  private volatile Instant end = Instant.EPOCH;

  /**
   * Restores the pause that an earlier process has stored, if any.
   *
   * @param file the file that stores the end of the pause; null to keep it in memory only
   */
  public MachinePause(@Nullable Path file, InstantSource clock) {
    this.file = file;
    this.clock = clock;
    try {
      if (file != null) {
        end = Instant.parse(Files.readString(file).strip());
      }
    } catch (NoSuchFileException notPaused) {
      // No pause is stored, which is the usual case.
    } catch (IOException | DateTimeException damaged) {
      LOG.warn("{} cannot be read, so this machine is not paused. Delete the file.", file);
    }
  }

  /** When the pause ends; empty if the machine is not paused. */
  public Optional<Instant> end() {
    Instant now = clock.instant();
    return Optional.of(endAsOf(now)).filter(now::isBefore);
  }

  /** The remaining time of the pause, or zero if the machine is not paused. */
  public Duration left() {
    Instant now = clock.instant();
    Duration left = Duration.between(now, endAsOf(now));
    return left.isPositive() ? left : Duration.ZERO;
  }

  /**
   * Caps the pause at its maximum length. The stored end is left unchanged, because the clock may
   * simply be wrong, for example right after booting.
   */
  private Instant endAsOf(Instant now) {
    return Comparables.min(end, now.plus(MAX_LENGTH));
  }

  /**
   * Replaces the current pause and persists the change.
   *
   * @param length the length of the pause from now, at most {@link #MAX_LENGTH}; zero ends the
   *     pause
   * @throws IOException if the file cannot be written, in which case the pause is unchanged
   */
  public synchronized void set(Duration length) throws IOException {
    Instant next = length.isZero() ? Instant.EPOCH : clock.instant().plus(length);
    if (file != null && length.isZero()) {
      Files.deleteIfExists(file);
    } else if (file != null) {
      Disk.replace(file, next.toString().getBytes(UTF_8));
    }
    end = next;
  }
}
