package io.grapevine.run.console;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The output of a run at its worker, and the handler of the channel {@code output}. Thread-safe.
 *
 * <p>The command writes to two files and never waits for a reader, so it runs on while this peer
 * restarts or the laptop sleeps. The kernel reports each write. This class then notes which file
 * has grown, which gives the {@link OutputOrder}, and wakes the readers. The files stay open until
 * the last reader has left, so a slow reader gets everything even after the folder is deleted.
 */
public final class OutputLog implements ChannelHandler, Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(OutputLog.class);

  /** The beginning of an output that is never discarded, in bytes. */
  public static final long KEPT_BYTES = 1L << 30;

  /** Only a write shows that a reader has left. */
  private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final Path folder;
  private final Map<StandardStream, RandomAccessFile> files = new EnumMap<>(StandardStream.class);
  private final Set<Reader> readers = new HashSet<>();
  private final List<Closeable> resources = new ArrayList<>();

  private OutputOrder order = new OutputOrder(new byte[0]);
  private OutputStream orderFile = OutputStream.nullOutputStream();
  private OutputCursor sizes = OutputCursor.START;
  private OutputCursor discarded = OutputCursor.START;
  private Closeable watch = () -> {};
  private String observedFile = "";
  private long observedLength;
  private Runnable observer = () -> {};
  private boolean isClosed;

  /** The log is empty until {@link #open}. */
  public OutputLog(Path folder) {
    this.folder = folder;
  }

  /** Begins to watch the files, which must exist. It may be repeated. */
  public synchronized void open() throws IOException {
    if (!files.isEmpty()) {
      return;
    }
    for (StandardStream stream : StandardStream.values()) {
      files.put(stream, own(new RandomAccessFile(folder.resolve(stream.fileName()).toFile(), "r")));
    }
    Path stored = folder.resolve(OutputOrder.FILE_NAME);
    orderFile = own(new FileOutputStream(stored.toFile(), true));
    order = new OutputOrder(Files.readAllBytes(stored));
    sizes = order.finished();
    watch = FolderEvents.watch(folder, this::noteWrite);
    refresh();
  }

  private <T extends Closeable> T own(T resource) {
    resources.add(resource);
    return resource;
  }

  /**
   * Reports the writes to another file of the folder, while the log is open.
   *
   * @param listener must not block; it may also be called without a write
   */
  public synchronized void onWrite(String file, Runnable listener) {
    observedFile = file;
    observer = listener;
  }

  private synchronized void noteWrite(String file) {
    if (file.equals(observedFile) || (file.equals(FolderEvents.UNKNOWN) && hasObservedChanged())) {
      observer.run();
    }
    for (StandardStream stream : StandardStream.values()) {
      if (file.equals(stream.fileName())) {
        measure(stream);
      }
    }
    if (file.equals(FolderEvents.UNKNOWN)) {
      refresh();
    }
  }

  private boolean hasObservedChanged() {
    long before = observedLength;
    observedLength = folder.resolve(observedFile).toFile().length();
    return observedLength != before;
  }

  /** Without an event that says better, the output whose turn it is comes first. */
  private void refresh() {
    StandardStream first = order.current();
    measure(first);
    measure(first.other());
  }

  private void measure(StandardStream stream) {
    RandomAccessFile file = files.get(stream);
    try {
      long size = file == null || isClosed ? 0 : file.length();
      if (size > sizes.offset(stream)) {
        sizes = sizes.with(stream, size);
        notifyAll();
        long end = sizes.offset(stream.other());
        if (stream != order.current() && order.endTurn(end)) {
          orderFile.write(ByteBuffer.allocate(Long.BYTES).putLong(end).array());
        }
      }
    } catch (IOException full) {
      // Only a restart reads that file. A gap in it would swap the turns, so it ends here.
      orderFile = OutputStream.nullOutputStream();
    }
  }

  /** The stored form of the order so far; empty unless both outputs have bytes. */
  public synchronized byte[] order() {
    refresh();
    return sizes.stdout() == 0 || sizes.stderr() == 0 ? new byte[0] : order.toBytes();
  }

  /**
   * Gives up the middle of an output, from {@link #KEPT_BYTES} on.
   *
   * @param end the offset up to which the caller wants to discard it
   * @return the offset up to which it may; smaller while a reader still needs the bytes
   */
  public synchronized long discard(StandardStream stream, long end) {
    long allowed = end;
    for (Reader reader : readers) {
      allowed = reader.at.wants(stream) ? Math.min(allowed, reader.at.offset(stream)) : allowed;
    }
    discarded = discarded.with(stream, Math.max(allowed, discarded.offset(stream)));
    return allowed;
  }

  /** A reader may pause, as a pager does. */
  @Override
  public Duration linger() {
    return Duration.ofMinutes(10);
  }

  @Override
  public void serve(JobChannel channel) throws IOException, InterruptedException {
    String argument = channel.argument();
    Reader reader = join(OutputCursor.parse(argument), OutputCursor.follows(argument));
    try {
      OutputStream out = channel.output();
      OutputRecord record = new OutputRecord();
      while (reader.read(record)) {
        record.writeTo(out);
      }
    } finally {
      leave(reader);
    }
  }

  private synchronized Reader join(OutputCursor at, boolean follows) throws ChannelException {
    if (isClosed) {
      throw ChannelException.temporary("The command is not running on this worker.");
    }
    refresh();
    Reader reader = new Reader(at, follows ? null : sizes);
    readers.add(reader);
    return reader;
  }

  private synchronized void leave(Reader reader) {
    readers.remove(reader);
    if (isClosed && readers.isEmpty()) {
      resources.forEach(OutputLog::closeQuietly);
    }
  }

  /** Ends the log at its present size. Its readers still get all of it. */
  @Override
  public synchronized void close() {
    refresh();
    isClosed = true;
    notifyAll();
    closeQuietly(watch);
    if (readers.isEmpty()) {
      resources.forEach(OutputLog::closeQuietly);
    }
  }

  private static void closeQuietly(Closeable resource) {
    try {
      resource.close();
    } catch (IOException failed) {
      LOG.debug("A file of the output was not closed", failed);
    }
  }

  private final class Reader {
    /** Where a reader that does not follow stops. */
    private final @Nullable OutputCursor end;

    private volatile OutputCursor at;
    private OutputOrder.@Nullable Reader turns;

    Reader(OutputCursor at, @Nullable OutputCursor end) {
      this.at = at;
      this.end = end;
    }

    /** Waits for the next bytes, or for the time of a heartbeat. Returns false at the end. */
    boolean read(OutputRecord record) throws IOException, InterruptedException {
      OutputOrder.Turn turn;
      RandomAccessFile file;
      synchronized (OutputLog.this) {
        long deadline = System.nanoTime() + HEARTBEAT_NANOS;
        while ((turn = nextTurn()) == null) {
          long left = deadline - System.nanoTime();
          if (isClosed || end != null || left <= 0) {
            record.clear();
            return !isClosed && end == null;
          }
          TimeUnit.NANOSECONDS.timedWait(OutputLog.this, left);
        }
        long offset = at.offset(turn.stream());
        if (offset >= KEPT_BYTES && offset < discarded.offset(turn.stream())) {
          throw new ChannelException("This part of the output was discarded.");
        }
        file = Objects.requireNonNull(files.get(turn.stream()));
      }
      long start = at.offset(turn.stream());
      long stop = start < KEPT_BYTES ? Math.min(turn.end(), KEPT_BYTES) : turn.end();
      synchronized (file) {
        file.seek(start);
        at = at.after(record.fill(turn.stream(), stop - start, file::readFully));
      }
      return true;
    }

    private OutputOrder.@Nullable Turn nextTurn() {
      if (turns == null && !files.isEmpty()) {
        turns = order.reader();
      }
      return turns == null ? null : turns.next(at, end == null ? sizes : end);
    }
  }
}
