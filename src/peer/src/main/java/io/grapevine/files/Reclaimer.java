package io.grapevine.files;

/** Port: frees room on the disk of a {@link FileFolder}, by evicting the files of finished jobs. */
public interface Reclaimer {
  /** For a folder that has no files of the store. */
  Reclaimer NONE = new Reclaimer() {};

  /** What the room is wanted for. */
  enum Purpose {
    /** Only released files and the payloads of successes give way to an upload. */
    UPLOAD,
    /** Every file that need not stay gives way to those of a job that was accepted. */
    ACCEPTED_JOB
  }

  /**
   * Evicts files until the {@linkplain DiskQuota#room disk} has so many bytes free, or none if that
   * is out of reach. It waits for two seconds at most, after which the eviction goes on in the
   * background.
   */
  default void reclaim(long wantedFree, Purpose purpose) {}

  /** The bytes that could be evicted now. Never waits. */
  default long evictableBytes(Purpose purpose) {
    return 0;
  }

  /**
   * The further bytes that time alone will free or make evictable, mostly within an hour. Never
   * waits.
   */
  default long expiringBytes() {
    return 0;
  }
}
