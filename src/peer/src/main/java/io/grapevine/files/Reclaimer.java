package io.grapevine.files;

/** Frees space on a {@link FileFolder}'s disk by evicting the files of finished jobs. */
public interface Reclaimer {
  /** A no-op implementation, for a folder that holds none of the store's files. */
  Reclaimer NONE = new Reclaimer() {};

  /** What the space is needed for, which determines the files that may be evicted. */
  enum Purpose {
    /** An upload, which may evict only released files and the payloads of successful jobs. */
    UPLOAD,
    /** An accepted job, which may evict any file that is not guaranteed to be retained. */
    ACCEPTED_JOB
  }

  /**
   * Evicts files until the {@linkplain DiskQuota#diskSpace disk} has {@code wantedFree} bytes free,
   * or evicts nothing if that target is unreachable. Blocks for at most two seconds, after which
   * eviction continues in the background.
   */
  default void reclaim(long wantedFree, Purpose purpose) {}

  /** The number of bytes that could be evicted now. Never blocks. */
  default long evictableBytes(Purpose purpose) {
    return 0;
  }

  /**
   * The number of additional bytes that will be freed or become evictable when jobs lose their
   * protection or a backup ends. Never blocks.
   */
  default long expiringBytes() {
    return 0;
  }
}
