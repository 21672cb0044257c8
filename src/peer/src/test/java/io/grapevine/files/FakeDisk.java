package io.grapevine.files;

import java.nio.file.Path;

/** A disk with a store on it, whose figures a test sets in bytes. */
public final class FakeDisk implements Reclaimer {
  /** The reserve and its margin, which results leave free. */
  private static final long SPARED = 144 << 20;

  /** What a result may use without the reserve. */
  public volatile long room;

  public long released;
  public long oldResults;
  public long expiring;

  public FileFolder open(Path root) {
    FileFolder folder = new FileFolder(root, true, () -> new DiskSpace(SPARED + room, 1 << 30));
    folder.quota().reclaimBy(this);
    return folder;
  }

  @Override
  public void reclaim(long wantedFree, Purpose purpose) {
    long shortage = wantedFree - SPARED - room;
    if (shortage > 0 && shortage <= evictableBytes(purpose)) {
      oldResults -= Math.max(0, shortage - released);
      released = Math.max(0, released - shortage);
      room = wantedFree - SPARED;
    }
  }

  @Override
  public long evictableBytes(Purpose purpose) {
    return released + (purpose == Purpose.UPLOAD ? 0 : oldResults);
  }

  @Override
  public long expiringBytes() {
    return expiring;
  }
}
