package io.grapevine.coordination.machine;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.os.OperatingSystem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps large payloads and results off the heap while they pass through this peer. Each is in a
 * memory-mapped file without a name, so other programs cannot open it and a crash leaves nothing
 * behind. Safe for use by many threads.
 *
 * <p>Every file belongs to a {@link Scope}, which decides when it is deleted:
 *
 * <ul>
 *   <li>The files of an {@linkplain #open open scope} are deleted when its owner closes it. The
 *       body of an HTTP request lives in one, since the store makes a copy before the request ends.
 *   <li>The files {@linkplain #of of a job} are deleted a few seconds after the job has left this
 *       process. Their {@link Bytes} travel through the cores as plain values, which cannot release
 *       anything. So instead of counting references, the spool asks the peers whether they still
 *       have the job.
 * </ul>
 *
 * <p>For example, a worker spools a payload, runs the handler, spools its result and sends that.
 * When the requester has acknowledged the result, the worker forgets the job, and both files go. A
 * file that is still being read, say by a handler that has not noticed its cancellation, stays
 * until the reading stops. Reading a deleted file fails with an {@link IOException}.
 */
public final class Spool {

  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(2);

  /** A job's file is deleted once this many consecutive sweeps have found it unused. */
  static final int IDLE_SWEEPS = 3;

  private static final String DELETED = "the content was deleted, since its request or job is over";

  private static final Lock YIELD_LOCK = new ReentrantLock(true);
  private static final Logger LOG = LoggerFactory.getLogger(Spool.class);

  private final Path folder;
  private final Supplier<DiskRoom> disk;
  private final DiskGauge gauge;
  private final Set<Entry> entries = ConcurrentHashMap.newKeySet();
  private final List<Predicate<JobId>> peers = new CopyOnWriteArrayList<>();

  /** The bytes that each client's in-flight requests have spooled. */
  private final Map<String, Long> arriving = new ConcurrentHashMap<>();

  private final AtomicBoolean isSweepScheduled = new AtomicBoolean();

  /** Signals that the bytes cannot be written to the disk. The message is meant for clients. */
  public static final class FullException extends IOException {
    public FullException(long size, @Nullable IOException cause) {
      super(
          "The disk of this peer, or your share of it, has no room for %s bytes or more."
              .formatted(size),
          cause);
    }
  }

  /**
   * @param folder an existing directory, preferably on a disk and not in memory
   */
  public Spool(Path folder) {
    this(folder, () -> DiskRoom.of(folder));
  }

  /** A spool whose disk is measured by this probe. */
  public Spool(Path folder, Supplier<DiskRoom> disk) {
    this.folder = folder;
    this.disk = disk;
    this.gauge = new DiskGauge(disk);
  }

  /** The bytes that the files of jobs may still use, which is negative on a full disk. */
  public long room() {
    return gauge.current().forFiles();
  }

  /** Like {@link #room}, but never waits, so the value may date from the call before. */
  public long latestRoom() {
    return gauge.latest().forFiles();
  }

  /** The folder of the files. Since they have no names, it may hold other files too. */
  public Path folder() {
    return folder;
  }

  /** Opens a scope whose files live until it is closed. */
  public Scope open() {
    return new Scope(null, null);
  }

  /**
   * Opens a scope for one request of a client. A client may use no more disk space than remains
   * free, so that it cannot crowd out the other clients.
   *
   * @param stored supplies the bytes that the client has in the store and that cannot be deleted
   *     yet. It is called once, and only if the request is large
   */
  public Scope openFor(String client, LongSupplier stored) {
    return new Scope(null, new Share(client, stored));
  }

  /** A scope whose files live as long as a peer has the job. It needs no closing. */
  public Scope of(JobId job) {
    return new Scope(job, null);
  }

  /**
   * Adds a peer that spools here. No file of a job is deleted before the first is added.
   *
   * @param hasJob whether the peer may still read bytes of a job; may block for a moment
   */
  public void addPeer(Predicate<JobId> hasJob) {
    peers.add(hasJob);
    scheduleSweep();
  }

  /**
   * Yields before each piece of a large content is read. Virtual threads are not preempted, so one
   * that hashes or parses would occupy its carrier thread for seconds. A plain yield is not enough,
   * because a hundred yielding threads would delay each heartbeat by a hundred pieces. The fair
   * lock lets only one of them into the run queue at a time.
   */
  @SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted
  public static void yieldProcessor() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while a large content was read");
    }
    if (Thread.currentThread().isVirtual()) {
      YIELD_LOCK.lock();
      try {
        Thread.yield();
      } finally {
        YIELD_LOCK.unlock();
      }
    }
  }

  /** Schedules the next sweep if there are files, so a peer with only small jobs never sweeps. */
  private void scheduleSweep() {
    if (!entries.isEmpty() && !peers.isEmpty() && isSweepScheduled.compareAndSet(false, true)) {
      CompletableFuture.delayedExecutor(
              SWEEP_INTERVAL.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
          .execute(
              () -> {
                try {
                  sweep(job -> peers.stream().anyMatch(hasJob -> hasJob.test(job)));
                } catch (RuntimeException unknown) {
                  LOG.debug("Spooled files stay until the next sweep", unknown);
                } finally {
                  isSweepScheduled.set(false);
                  scheduleSweep();
                }
              });
    }
  }

  /** Deletes the files of jobs that are gone, unless they were read lately. */
  void sweep(Predicate<JobId> isPresent) {
    Map<JobId, Boolean> answers = new HashMap<>();
    for (Entry entry : entries) {
      JobId job = entry.scope.job;
      if (job == null || answers.computeIfAbsent(job, isPresent::test)) {
        entry.idleSweeps.set(0);
      } else if (entry.idleSweeps.incrementAndGet() >= IDLE_SWEEPS) {
        entry.delete();
      }
    }
  }

  /** The owner of files: either the code that has opened it, or a job. */
  public final class Scope implements AutoCloseable {
    private final @Nullable JobId job;
    private volatile boolean hasFiles;
    private final @Nullable Share share;

    private Scope(@Nullable JobId job, @Nullable Share share) {
      this.job = job;
      this.share = share;
    }

    /**
     * Checks that there is disk space for a content before it is received.
     *
     * @throws FullException if the content and its copy in the store would not both fit
     */
    public void requireRoom(long size) throws FullException {
      if (size > Bytes.MAX_PIECE && room() / 2 < size) {
        throw new FullException(size, null);
      }
    }

    /** The bytes that this scope may use. Only accepted work gets the disk's reserve. */
    private long room() {
      return share == null
          ? disk.get().forFiles()
          : disk.get().forNewJobs() - share.usedElsewhere();
    }

    /**
     * Takes a file over without copying it, and removes its name.
     *
     * @return empty if the file has another name, by which it could still be changed, or if the
     *     system cannot tell
     */
    public Optional<Bytes> adopt(Path file) throws IOException {
      if (OperatingSystem.WINDOWS.isCurrent()
          || Files.isSymbolicLink(file)
          || !Files.getAttribute(file, "unix:nlink").equals(1)) {
        return Optional.empty();
      }
      try (FileChannel channel = FileChannel.open(file, READ, DELETE_ON_CLOSE)) {
        long size = channel.size();
        Mapping mapping = new Mapping();
        mapping.map(channel, size);
        return Optional.of(Bytes.of(add(mapping), size));
      }
    }

    /**
     * Moves bytes into a new file on this disk. A spooled file has no name to change, so it is
     * copied and then deleted at once, unless it is a client's upload.
     *
     * @throws FullException if they do not fit
     */
    public void move(Bytes bytes, Path file) throws IOException {
      if (room() < bytes.size()) {
        throw new FullException(bytes.size(), null);
      }
      Files.copy(bytes.stream(), file);
      if (bytes.source() instanceof Entry entry && entry.scope.share == null) {
        entry.delete();
      }
    }

    /**
     * Reads a stream to its end, or up to a limit. Disk space is allocated as the bytes arrive.
     *
     * @throws FullException if they do not fit
     */
    public Bytes read(InputStream in, long most) throws IOException {
      byte[] piece = in.readNBytes((int) Math.min(most, Bytes.MAX_PIECE));
      if (piece.length < Bytes.MAX_PIECE || piece.length == most) {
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

    /** Opens a writer for a content of any size. */
    public Writer writer() {
      return new Writer(this);
    }

    private Entry add(Mapping mapping) {
      Entry entry = new Entry(this, mapping);
      hasFiles = true;
      entries.add(entry);
      scheduleSweep();
      return entry;
    }

    /** Deletes the files, unless a job owns them. */
    @Override
    public void close() {
      if (share != null) {
        share.add(-share.own);
      }
      if (hasFiles && job == null) {
        entries.stream().filter(entry -> entry.scope.equals(this)).forEach(Entry::delete);
      }
    }
  }

  /**
   * Accounts for one request in its client's share of the disk. Only the request's thread uses it.
   */
  private final class Share {
    private final String client;
    private final LongSupplier stored;
    private long storedBytes = -1;
    private long own;

    Share(String client, LongSupplier stored) {
      this.client = client;
      this.stored = stored;
    }

    /** The bytes of the client in the store and in its other requests. */
    long usedElsewhere() {
      if (storedBytes < 0) {
        storedBytes = stored.getAsLong();
      }
      return storedBytes + arriving.getOrDefault(client, 0L) - own;
    }

    void add(long bytes) {
      if (bytes != 0) {
        own += bytes;
        arriving.merge(client, bytes, (all, more) -> all + more == 0 ? null : all + more);
      }
    }
  }

  /** A file in a scope. */
  private final class Entry implements Bytes.Source {
    private final Scope scope;
    private final Mapping mapping;
    private final AtomicInteger idleSweeps = new AtomicInteger();

    Entry(Scope scope, Mapping mapping) {
      this.scope = scope;
      this.mapping = mapping;
    }

    /** Each read postpones the file's deletion, and fails once it is deleted. */
    @Override
    public byte[] read(long position) throws IOException {
      yieldProcessor();
      idleSweeps.set(0);
      if (!entries.contains(this)) {
        throw new IOException(DELETED);
      }
      return mapping.read(position);
    }

    void delete() {
      if (entries.remove(this)) {
        mapping.unmap();
      }
    }
  }

  /**
   * The memory mapping of a file. Readers use it instead of the {@link FileChannel}, because
   * interrupting one reader would close the channel for all of them.
   */
  private static final class Mapping {
    private @Nullable Arena arena;
    private MemorySegment content = MemorySegment.NULL;

    @SuppressWarnings("MustBeClosedChecker") // unmap closes the arena
    synchronized void map(FileChannel file, long size) throws IOException {
      Arena next = Arena.ofShared();
      content = file.map(FileChannel.MapMode.READ_ONLY, 0, size, next);
      arena = next;
    }

    synchronized byte[] read(long position) throws IOException {
      if (arena == null) {
        throw new IOException(DELETED);
      }
      long length = Math.min(Bytes.MAX_PIECE, content.byteSize() - position);
      return content.asSlice(position, length).toArray(ValueLayout.JAVA_BYTE);
    }

    synchronized void unmap() {
      if (arena != null) {
        arena.close();
        arena = null;
      }
    }
  }

  /**
   * Collects bytes on the heap until they are large, and then in a file. A write throws {@link
   * FullException} if they do not fit. Closing does nothing. For one thread at a time.
   */
  public final class Writer extends OutputStream {
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private final Mapping mapping = new Mapping();
    private final Scope scope;
    private @Nullable FileChannel file;

    private long size;

    private Writer(Scope scope) {
      this.scope = scope;
    }

    @Override
    public void write(int next) throws IOException {
      write(new byte[] {(byte) next});
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        if (buffer.size() == Bytes.MAX_PIECE) {
          drain();
        }
        int count = Math.min(length - done, Bytes.MAX_PIECE - buffer.size());
        buffer.write(source, offset + done, count);
        done += count;
        size += count;
      }
    }

    private FileChannel drain() throws IOException {
      // The store needs room for a copy of an upload.
      if (scope.room() < (scope.share == null ? buffer.size() : size)) {
        throw new FullException(size, null);
      }
      if (scope.share != null) {
        scope.share.add(buffer.size());
      }
      try {
        if (file == null) {
          Path name = Files.createTempFile(folder, "spool", null);
          file = FileChannel.open(name, READ, WRITE, DELETE_ON_CLOSE);
        }
        buffer.writeTo(Channels.newOutputStream(file));
        buffer.reset();
        return file;
      } catch (ClosedByInterruptException _) {
        throw new InterruptedIOException("interrupted while a large content was written");
      } catch (IOException unwritable) {
        throw new FullException(size, unwritable);
      }
    }

    /** The bytes that were written. Called once, at the end. */
    public Bytes finish() throws IOException {
      try {
        if (file == null) {
          return Bytes.wrap(buffer.toByteArray());
        }
        mapping.map(drain(), size);
        return Bytes.of(scope.add(mapping), size);
      } finally {
        discard();
      }
    }

    /**
     * Closes the file. This frees its disk space at once, unless its bytes have been handed out.
     */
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
