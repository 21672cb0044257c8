package io.grapevine.disk;

/** What a disk does from a certain step on. */
public enum Fault {
  /** Changes and syncs block until the disk is healed. */
  SLOW,
  /** Whatever needs new room fails with ENOSPC until the disk is healed. */
  FULL,
  /** Changes and syncs fail with EIO until the disk is healed. */
  FAILING,
  /** Nothing works any more, and what was not synced may be gone after the restart. */
  POWER_LOSS
}
