package io.grapevine.coordination;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.job.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.ref.Cleaner;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps large payloads and results off the heap while they pass through this peer. Each is in a
 * mapped file without a name: other programs cannot open it, a crash leaves nothing behind, and its
 * space is free when its {@link Bytes} are garbage. So they are values like small ones, which no
 * caller has to release. Safe for use by many threads.
 */
public final class Spool {
  /** This much of the disk stays free, for the jobs that were accepted before. */
  private static final long RESERVE = 128 << 20;

  /**
   * The collector does not know the size of a file. Above this, it is asked to look for garbage.
   */
  private static final long UNCOLLECTED_MAX = 64 << 20;

  private static final long COLLECT_SECONDS = 10;

  /** A file counts as at least this, since a process has a limited number of mappings. */
  private static final long WEIGHT_MIN = 1 << 20;

  private static final Lock TURN = new ReentrantLock(true);
  private static final Cleaner CLEANER = Cleaner.create();
  private static final AtomicLong MAPPED = new AtomicLong();
  private static final AtomicBoolean COLLECTING = new AtomicBoolean();

  private final Path folder;
  private final LongSupplier freeBytes;

  /** The disk does not take the bytes. The message is for clients. */
  public static final class FullException extends IOException {
    FullException(long size, @Nullable IOException cause) {
      super("The disk of this peer has no room for %d bytes or more.".formatted(size), cause);
    }
  }

  /**
   * @param folder exists, and should be on a disk
   */
  public Spool(Path folder) {
    this(folder, folder.toFile()::getUsableSpace);
  }

  Spool(Path folder, LongSupplier freeBytes) {
    this.folder = folder;
    this.freeBytes = freeBytes;
  }

  /**
   * Reads a stream to its end, or up to a limit. The space grows with the bytes that arrive.
   *
   * @throws FullException if they do not fit
   */
  public Bytes read(InputStream in, long most) throws IOException {
    byte[] piece = in.readNBytes((int) Math.min(most, Bytes.PIECE_MAX));
    if (piece.length < Bytes.PIECE_MAX || piece.length == most) {
      return Bytes.wrap(piece);
    }
    Writer writer = writer();
    try {
      for (int count = piece.length; count > 0; ) {
        writer.write(piece, 0, count);
        count = in.readNBytes(piece, 0, (int) Math.min(most - writer.size, piece.length));
      }
      return writer.finish();
    } finally {
      writer.discard();
    }
  }

  /**
   * Refuses bytes before they arrive.
   *
   * @throws FullException if they do not fit now, together with their copy in the store
   */
  public void requireRoom(long size) throws FullException {
    if (size > Bytes.PIECE_MAX && (freeBytes.getAsLong() - RESERVE) / 2 < size) {
      throw new FullException(size, null);
    }
  }

  /** Begins bytes of any size. */
  public Writer writer() {
    return new Writer();
  }

  /**
   * Called before each piece of large bytes. Virtual threads that digest or parse would keep their
   * processors for seconds, and a hundred that only yield would delay each heartbeat by a hundred
   * pieces. So one of them is ready to run at a time.
   */
  @SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted
  public static void takeTurn() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while a large content was read");
    }
    if (Thread.currentThread().isVirtual()) {
      TURN.lock();
      try {
        Thread.yield();
      } finally {
        TURN.unlock();
      }
    }
  }

  private static Bytes map(FileChannel file, long size) throws IOException {
    MemorySegment all = file.map(FileChannel.MapMode.READ_ONLY, 0, size, Arena.ofAuto());
    Bytes.Source source =
        at -> all.asSlice(at, Math.min(Bytes.PIECE_MAX, size - at)).toArray(ValueLayout.JAVA_BYTE);
    return holding(Bytes.of(source, size), () -> {});
  }

  /** Bytes of a source that holds space on the disk. The action frees it when they are garbage. */
  public static Bytes holding(Bytes bytes, Runnable free) {
    Bytes.Source held = Objects.requireNonNull(bytes.source());
    Bytes.Source source =
        position -> {
          takeTurn();
          return held.read(position);
        };
    long weight = Math.max(bytes.size(), WEIGHT_MIN);
    MAPPED.addAndGet(weight);
    CLEANER.register(source, () -> MAPPED.addAndGet(-weight));
    CLEANER.register(source, free);
    collectLater();
    return Bytes.of(source, bytes.size());
  }

  private static void collectLater() {
    if (MAPPED.get() > UNCOLLECTED_MAX && COLLECTING.compareAndSet(false, true)) {
      CompletableFuture.delayedExecutor(COLLECT_SECONDS, TimeUnit.SECONDS).execute(Spool::collect);
    }
  }

  private static void collect() {
    if (MAPPED.get() > UNCOLLECTED_MAX) {
      System.gc();
    }
    COLLECTING.set(false);
    collectLater();
  }

  /**
   * Collects bytes on the heap until they are large, and then in a file. A write throws {@link
   * FullException} if they do not fit. Closing does nothing. For one thread at a time.
   */
  public final class Writer extends OutputStream {
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private @Nullable FileChannel file;
    private long size;

    private Writer() {}

    @Override
    public void write(int next) throws IOException {
      write(new byte[] {(byte) next});
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        if (buffer.size() == Bytes.PIECE_MAX) {
          drain();
        }
        int count = Math.min(length - done, Bytes.PIECE_MAX - buffer.size());
        buffer.write(source, offset + done, count);
        done += count;
        size += count;
      }
    }

    private FileChannel drain() throws FullException {
      // The store needs room for a copy.
      if (freeBytes.getAsLong() < RESERVE + size) {
        throw new FullException(size, null);
      }
      try {
        if (file == null) {
          Path name = Files.createTempFile(folder, "spool", null);
          file = FileChannel.open(name, READ, WRITE, DELETE_ON_CLOSE);
        }
        buffer.writeTo(Channels.newOutputStream(file));
        buffer.reset();
        return file;
      } catch (IOException unwritable) {
        throw new FullException(size, unwritable);
      }
    }

    /** The bytes that were written so far. Each call for large ones costs a mapping. */
    public Bytes soFar() throws IOException {
      return file == null ? Bytes.wrap(buffer.toByteArray()) : map(drain(), size);
    }

    /** The bytes that were written. Called once, at the end. */
    public Bytes finish() throws IOException {
      try {
        return soFar();
      } finally {
        discard();
      }
    }

    /** Frees the space at once, unless the bytes are finished. */
    public void discard() {
      try {
        if (file != null) {
          file.close();
        }
      } catch (IOException _) {
        // The file is closed in any case.
      }
    }
  }
}
