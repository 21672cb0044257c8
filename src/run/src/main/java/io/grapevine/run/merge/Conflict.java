package io.grapevine.run.merge;

import org.jspecify.annotations.Nullable;

/**
 * A change that a merge did not make, so that the path is as the user left it.
 *
 * @param copy where the other version was written instead; null if the change has no content, as a
 *     deletion has none
 */
public record Conflict(String path, Reason reason, @Nullable String copy) {
  /** Why a change is held back. */
  public enum Reason {
    /** The user has changed, created or deleted the path meanwhile. */
    CHANGED,
    /** The change belongs with another conflict: it is the same database, or the same rename. */
    RELATED,
    /** The path is a symlink here, and a directory there. */
    SYMLINK,
    /** This disk cannot tell the name from another one, as {@code README} from {@code Readme}. */
    CASE,
    /** This system cannot have the name, as macOS cannot have one that is not UTF-8. */
    IMPOSSIBLE_NAME,
    /** The directory is gone there, but has files here that were not sent or have changed. */
    NOT_EMPTY,
    /** The path is a secret that exists here. */
    SECRET,
    /** The file would control Grapevine itself, as {@code .grapevineignore} does. */
    RESERVED,
    /** Only the mode or the time has changed, and the file has other names that would follow. */
    HARD_LINK,
    /** The path came early from an attempt that was lost, and the last attempt did not write it. */
    LEFT_OVER
  }
}
