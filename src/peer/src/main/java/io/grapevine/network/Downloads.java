package io.grapevine.network;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The large payloads and results that are arriving. What has come outlives a broken stream, so the
 * next one continues at that offset. The caller checks the digest of the whole. Safe for use by
 * many threads.
 */
final class Downloads {
  /** The most that are kept without a stream. Each has an open file and a buffer. */
  private static final int MAX_BROKEN = 32;

  private static final Executor AFTER_MAX_DELAY =
      CompletableFuture.delayedExecutor(10, TimeUnit.MINUTES);

  private final Spool spool;
  private final Map<Key, Download> all = new ConcurrentHashMap<>();

  /** The oldest first. Guarded by itself. */
  private final SequencedSet<Download> broken = new LinkedHashSet<>();

  /**
   * @param content tells the contents of one job apart
   */
  private record Key(PeerId sender, JobId job, Object content) {}

  Downloads(Spool spool) {
    this.spool = spool;
  }

  /** What is still to come of a content. It takes no room until it is read. */
  Rest restOf(PeerId sender, JobId job, Object content) {
    Key key = new Key(sender, job, content);
    Download known = all.get(key);
    return new Rest(key, known == null ? 0 : known.size);
  }

  /** The part of a content that one stream asks for. */
  final class Rest {
    private final Key key;
    private final long offset;

    private Rest(Key key, long offset) {
      this.key = key;
      this.offset = offset;
    }

    long offset() {
      return offset;
    }

    /**
     * Reads so many bytes, and returns them behind those that had come before. Room is taken only
     * as they arrive.
     */
    Bytes read(InputStream in, long size) throws IOException {
      if (offset + size <= WorkStream.MAX_CONTENT && offset == 0) {
        byte[] small = in.readNBytes((int) size);
        WireFields.require(small.length == size, "the stream ends within a content");
        return Bytes.wrap(small);
      }
      Download download = all.computeIfAbsent(key, Download::new);
      synchronized (broken) {
        broken.remove(download);
      }
      try {
        byte[] piece = new byte[WorkStream.MAX_CONTENT];
        for (long done = 0; done < size; ) {
          int count = in.read(piece, 0, (int) Math.min(piece.length, size - done));
          WireFields.require(count >= 0, "the stream ends within a content");
          download.write(offset + done, piece, count);
          done += count;
        }
        return download.finish();
      } catch (Spool.FullException | MalformedException hopeless) {
        download.discard();
        throw hopeless;
      } catch (IOException cut) {
        keep(download);
        throw cut;
      }
    }

    /** Deletes what has come, because the rest never will. */
    void discard() {
      Optional.ofNullable(all.get(key)).ifPresent(it -> Thread.startVirtualThread(it::discard));
    }
  }

  private void keep(Download download) {
    Download oldest;
    synchronized (broken) {
      broken.add(download);
      oldest = broken.size() > MAX_BROKEN ? broken.removeFirst() : null;
    }
    Optional.ofNullable(oldest).ifPresent(Download::discard);
    long size = download.size;
    AFTER_MAX_DELAY.execute(
        () -> {
          if (download.size == size) {
            download.discard();
          }
        });
  }

  /**
   * A stream that is dead without knowing it may still write beside its successor, so each write
   * says where it belongs.
   */
  private final class Download {
    private final Key key;
    private Spool.@Nullable Writer writer;
    private volatile long size;

    Download(Key key) {
      this.key = key;
      this.writer = spool.of(key.job()).writer();
    }

    private synchronized Spool.Writer writerAt(long position) throws IOException {
      if (writer == null || position > size) {
        throw new IOException("the beginning of the content is gone");
      }
      return writer;
    }

    synchronized void write(long position, byte[] piece, int count) throws IOException {
      int known = (int) Math.min(size - position, count);
      writerAt(position).write(piece, known, count - known);
      size = Math.max(size, position + count);
    }

    synchronized Bytes finish() throws IOException {
      try {
        return writerAt(size).finish();
      } finally {
        discard();
      }
    }

    synchronized void discard() {
      all.remove(key, this);
      Optional.ofNullable(writer).ifPresent(Spool.Writer::discard);
      writer = null;
    }
  }
}
