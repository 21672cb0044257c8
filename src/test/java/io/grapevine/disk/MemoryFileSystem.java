package io.grapevine.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.security.auth.module.UnixSystem;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.cryptomator.jfuse.api.DirFiller;
import org.cryptomator.jfuse.api.Errno;
import org.cryptomator.jfuse.api.FileInfo;
import org.cryptomator.jfuse.api.FuseOperations;
import org.cryptomator.jfuse.api.Stat;
import org.cryptomator.jfuse.api.Statvfs;
import org.cryptomator.jfuse.api.TimeSpec;
import org.jspecify.annotations.Nullable;

/**
 * A FUSE file system in memory that counts its steps, and has a {@link Fault} from one of them on.
 * A step is a call that changes or syncs something; consecutive writes to one file are one step.
 */
final class MemoryFileSystem implements FuseOperations {
  // Error numbers and a flag of Linux.
  private static final int ENOENT = 2;
  private static final int EIO = 5;
  private static final int EEXIST = 17;
  private static final int ENOSPC = 28;
  private static final int ENOTEMPTY = 39;
  private static final int O_TRUNC = 0x200;

  private static final int BLOCK_BYTES = 4096;
  private static final long BLOCKS = 25_000_000;

  private final Errno errno;
  private final UnixSystem owner = new UnixSystem();
  private final Inode root = new Inode(Stat.S_IFDIR | 0700);
  private final Map<Long, Inode> handles = new HashMap<>();
  private long lastHandle;

  private int steps;
  private String lastStep = "";
  private @Nullable Fault fault;
  private int faultAt;
  private String struck = "";

  /** The body of a call, which returns its result. */
  private interface Call {
    int run() throws Refused, InterruptedException;
  }

  private static final class Refused extends Exception {
    final int number;

    Refused(int number) {
      super(null, null, false, false);
      this.number = number;
    }
  }

  MemoryFileSystem(Errno errno) {
    this.errno = errno;
  }

  // Control

  /** Begins to count from 0. The fault, if any, strikes at the given step. */
  synchronized void arm(@Nullable Fault next, int step) {
    fault = next;
    faultAt = step;
    steps = 0;
    lastStep = "";
    struck = "";
    notifyAll();
  }

  synchronized int steps() {
    return steps;
  }

  /** The call at which the fault struck; empty until then. */
  synchronized String struck() {
    return struck;
  }

  /** Comes back from a loss of power. Files that were open stay unusable. */
  synchronized void restart(RandomGenerator random) {
    root.losePower(random, new HashSet<>());
    handles.clear();
    arm(null, 0);
  }

  private boolean has(Fault kind) {
    return fault == kind && !struck.isEmpty();
  }

  /**
   * Whether SQLite maps this file as shared memory. Its pages have no faults here: the kernel
   * answers a page that it cannot read with SIGBUS, which would end the JVM of the test.
   */
  private static boolean isMapped(String path) {
    return path.endsWith("-shm");
  }

  private int read(Call call) {
    return run(() -> has(Fault.POWER_LOSS) ? -EIO : call.run());
  }

  private synchronized int run(Call call) {
    try {
      return call.run();
    } catch (Refused refused) {
      return -refused.number;
    } catch (InterruptedException stopping) {
      return -EIO;
    }
  }

  private int change(String step, Call call) {
    return read(
        () -> {
          if (!step.startsWith("write") || !step.equals(lastStep)) {
            lastStep = step;
            struck = fault != null && steps == faultAt ? step : struck;
            steps++;
          }
          while (has(Fault.SLOW)) {
            wait();
          }
          return has(Fault.FAILING) || has(Fault.POWER_LOSS) ? -EIO : call.run();
        });
  }

  private void requireRoom(boolean isNeeded) throws Refused {
    if (isNeeded && has(Fault.FULL)) {
      throw new Refused(ENOSPC);
    }
  }

  // Names

  private Inode find(String path) throws Refused {
    Inode found = root;
    for (String name : path.split("/", -1)) {
      found = name.isEmpty() ? found : found.entries.get(name);
      if (found == null) {
        throw new Refused(ENOENT);
      }
    }
    return found;
  }

  private Inode find(String path, @Nullable FileInfo file) throws Refused {
    Inode open = file == null || file.getFh() == 0 ? find(path) : handles.get(file.getFh());
    if (open == null) {
      throw new Refused(EIO);
    }
    return open;
  }

  /** The entries of the directory of a path, which is about to change. */
  private Map<String, Inode> beside(String path) throws Refused {
    Inode directory = find(path.substring(0, path.lastIndexOf('/')));
    directory.touch();
    return directory.entries;
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private int add(String path, Inode inode) throws Refused {
    requireRoom(true);
    return beside(path).putIfAbsent(name(path), inode) == null ? 0 : -EEXIST;
  }

  private int openAs(Inode inode, FileInfo file) {
    handles.put(++lastHandle, inode);
    file.setFh(lastHandle);
    return 0;
  }

  // Calls of the kernel

  @Override
  public Errno errno() {
    return errno;
  }

  @Override
  public Set<Operation> supportedOperations() {
    return EnumSet.of(
        Operation.GET_ATTR,
        Operation.STATFS,
        Operation.READ_DIR,
        Operation.READLINK,
        Operation.OPEN,
        Operation.READ,
        Operation.RELEASE,
        Operation.CREATE,
        Operation.MKDIR,
        Operation.SYMLINK,
        Operation.WRITE,
        Operation.TRUNCATE,
        Operation.CHMOD,
        Operation.UTIMENS,
        Operation.RENAME,
        Operation.UNLINK,
        Operation.RMDIR,
        Operation.FSYNC,
        Operation.FSYNCDIR);
  }

  @Override
  public int getattr(String path, Stat stat, @Nullable FileInfo file) {
    return read(
        () -> {
          Inode inode = find(path, file);
          stat.setMode(inode.mode);
          stat.setNLink((short) 1);
          stat.setSize(inode.size);
          stat.setUid((int) owner.getUid());
          stat.setGid((int) owner.getGid());
          stat.mTime().set(inode.modified);
          stat.cTime().set(inode.changed);
          return 0;
        });
  }

  @Override
  public int statfs(String path, Statvfs sizes) {
    return read(
        () -> {
          sizes.setBsize(BLOCK_BYTES);
          sizes.setFrsize(BLOCK_BYTES);
          sizes.setBlocks(BLOCKS);
          sizes.setBfree(has(Fault.FULL) ? 0 : BLOCKS);
          sizes.setBavail(sizes.getBfree());
          sizes.setNameMax(255);
          return 0;
        });
  }

  @Override
  public int readdir(String path, DirFiller filler, long offset, FileInfo file, int flags) {
    return read(
        () -> {
          find(path).entries.keySet().forEach(name -> filler.fill(name, _ -> {}, 0, 0));
          return 0;
        });
  }

  @Override
  public int readlink(String path, ByteBuffer target, long length) {
    return read(
        () -> {
          find(path).read(target, length - 1, 0);
          target.put((byte) 0);
          return 0;
        });
  }

  @Override
  public int open(String path, FileInfo file) {
    int truncated = (file.getFlags() & O_TRUNC) == 0 ? 0 : truncate(path, 0, null);
    return truncated != 0 ? truncated : read(() -> openAs(find(path), file));
  }

  @Override
  public int read(String path, ByteBuffer to, long count, long offset, FileInfo file) {
    Call call = () -> find(path, file).read(to, count, offset);
    return isMapped(path) ? run(call) : read(call);
  }

  @Override
  public synchronized int release(String path, FileInfo file) {
    handles.remove(file.getFh());
    return 0;
  }

  @Override
  public int create(String path, int mode, FileInfo file) {
    Inode inode = new Inode(Stat.S_IFREG | mode);
    return change("create " + path, () -> add(path, inode) == 0 ? openAs(inode, file) : -EEXIST);
  }

  @Override
  public int mkdir(String path, int mode) {
    return change("mkdir " + path, () -> add(path, new Inode(Stat.S_IFDIR | mode)));
  }

  @Override
  public int symlink(String target, String path) {
    Inode link = new Inode(Stat.S_IFLNK | 0777);
    byte[] bytes = target.getBytes(UTF_8);
    link.write(ByteBuffer.wrap(bytes), bytes.length, 0);
    link.sync();
    return change("symlink " + path, () -> add(path, link));
  }

  @Override
  public int write(String path, ByteBuffer from, long count, long offset, FileInfo file) {
    Call call =
        () -> {
          Inode inode = find(path, file);
          requireRoom(offset + count > inode.size);
          inode.write(from, (int) count, (int) offset);
          return (int) count;
        };
    return isMapped(path) ? run(call) : change("write " + path, call);
  }

  @Override
  public int truncate(String path, long size, @Nullable FileInfo file) {
    return change(
        "truncate " + path,
        () -> {
          find(path, file).resize((int) size);
          return 0;
        });
  }

  @Override
  public int chmod(String path, int mode, @Nullable FileInfo file) {
    return read(
        () -> {
          Inode inode = find(path, file);
          inode.mode = (inode.mode & Stat.S_IFMT) | (mode & ~Stat.S_IFMT);
          inode.changed = Instant.now();
          return 0;
        });
  }

  @Override
  public int utimens(String path, TimeSpec accessed, TimeSpec modified, @Nullable FileInfo file) {
    return read(
        () -> {
          Inode inode = find(path, file);
          inode.modified = modified.getOptional().orElse(inode.modified);
          inode.changed = Instant.now();
          return 0;
        });
  }

  @Override
  public int rename(String from, String to, int flags) {
    return change(
        "rename " + to,
        () -> {
          Inode moved = find(from);
          Inode replaced = beside(to).get(name(to));
          if (replaced != null && !replaced.entries.isEmpty()) {
            return -ENOTEMPTY;
          }
          beside(from).remove(name(from));
          beside(to).put(name(to), moved);
          return 0;
        });
  }

  @Override
  public int unlink(String path) {
    return change("unlink " + path, () -> beside(path).remove(name(path)) == null ? -ENOENT : 0);
  }

  @Override
  public int rmdir(String path) {
    return read(() -> find(path).entries.isEmpty() ? unlink(path) : -ENOTEMPTY);
  }

  @Override
  public int fsync(String path, int dataOnly, @Nullable FileInfo file) {
    return change(
        "fsync " + path,
        () -> {
          find(path, file).sync();
          return 0;
        });
  }

  @Override
  public int fsyncdir(@Nullable String path, int dataOnly, FileInfo file) {
    return fsync(Objects.requireNonNull(path), dataOnly, null);
  }
}
