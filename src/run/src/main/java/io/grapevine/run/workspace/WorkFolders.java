package io.grapevine.run.workspace;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Client;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.Folders;
import io.grapevine.work.JobContext;
import java.io.File;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folders that stay on this machine between runs. Safe for use by many threads.
 *
 * <pre>
 * CLIENT/PROJECT-N/files   a workspace; N counts the siblings for runs at the same time
 * CLIENT/PROJECT-N/tmp     the temporary files of the run in it
 * CLIENT/home/files        the home directory of all runs of the client
 * CLIENT/shared            the files of --with, to which workspaces have hard links
 * </pre>
 *
 * <p>CLIENT stands for the pair of the requesting peer and the client that has submitted the job
 * there, so two keys of one peer share no files. Limits apply to that peer, the borrower, because
 * it can invent any number of clients.
 *
 * <p>A run with {@code --fresh} gets a CLIENT of its own, so it shares nothing with any other run.
 *
 * <p>CLIENT and PROJECT are digests, so a path never changes. A workspace or a home is named by its
 * first two parts. A command has no right to that level, which has the index. The folders go by
 * {@link Eviction} when the disk needs room, and on request.
 */
public final class WorkFolders {
  private static final Logger LOG = LoggerFactory.getLogger(WorkFolders.class);
  private static final String HOME = "home";
  private static final String REMOVED = "removed-";
  private static final Pattern CLIENT = Pattern.compile("[0-9a-z-]{16}");
  private static final Pattern FOLDER = Pattern.compile(HOME + "|(\\p{XDigit}+|plain)-\\d{1,9}");

  /** The name of a client begins with this many characters that stand for its borrower. */
  private static final int BORROWER_LENGTH = 4;

  /** Most idle workspaces and homes of a borrower, so that empty ones cannot fill the memory. */
  private static final int WORKSPACES_MAX = 1000;

  /** An idle workspace keeps its index in memory, and its watches, for this long. */
  private static final Duration LOADED_MAX = Duration.ofMinutes(10);

  /** The indexes may take an eighth of the heap, at about 400 bytes for an entry. */
  private static final long LOADED_ENTRIES_MAX = Runtime.getRuntime().maxMemory() / 8 / 400;

  /**
   * What a removal has done.
   *
   * @param workspaces how many were removed
   * @param bytes that were freed
   * @param inUse how many stay because a run has them
   */
  public record Freed(int workspaces, long bytes, int inUse) {}

  private final Path root;
  private final RunDisk disk;
  private final ReentrantLock evicting = new ReentrantLock();
  private final Map<String, Kept> folders = new HashMap<>();
  private final Map<String, SharedFiles> sharedFiles = new ConcurrentHashMap<>();

  /** The workspaces that go from item to item, where a watch pays off at any size. */
  private final Set<String> inSweep = ConcurrentHashMap.newKeySet();

  /** A workspace or a home. The monitor of the outer object guards its fields. */
  private final class Kept {
    final String name;
    final String client;
    final String borrower;
    WorkingCopy copy;
    CacheSizes caches;
    Instant begunAt;
    Instant usedAt;
    int users;
    boolean hasFilledDisk;

    /** Negative if it was not measured since the last run. */
    volatile long bytes = -1;

    Kept(String name) {
      this.name = name;
      this.client = clientOf(name);
      this.borrower = borrowerOf(name);
      this.copy = newCopy(name);
      this.caches = newCaches(name);
      this.usedAt = Instant.ofEpochMilli(root.resolve(name).toFile().lastModified());
      this.begunAt = usedAt;
    }

    boolean isHome() {
      return name.endsWith("/" + HOME);
    }
  }

  /** Finds the folders that earlier processes have left. */
  public WorkFolders(Path root, RunDisk disk) {
    this.root = root;
    this.disk = disk;
    for (File client : clients()) {
      for (File folder : Folders.list(client.toPath())) {
        if (FOLDER.matcher(folder.getName()).matches()) {
          folders.computeIfAbsent(client.getName() + "/" + folder.getName(), Kept::new);
        }
      }
    }
  }

  private List<File> clients() {
    return Folders.list(root).stream()
        .filter(it -> CLIENT.matcher(it.getName()).matches())
        .toList();
  }

  private WorkingCopy newCopy(String name) {
    Path index = root.resolve(name).resolve("index");
    ChangeWatch.Source watches =
        (folder, entries) ->
            inSweep.contains(name)
                ? Inotify.openAtAnySize(folder, entries)
                : Inotify.open(folder, entries);
    return new WorkingCopy(content(name), index, sharedFiles(clientOf(name)), watches);
  }

  private CacheSizes newCaches(String name) {
    return new CacheSizes(root.resolve(name).resolve("caches.json"));
  }

  private SharedFiles sharedFiles(String client) {
    return sharedFiles.computeIfAbsent(
        client, _ -> new SharedFiles(root.resolve(client).resolve("shared")));
  }

  /** The name of the client of a job. All jobs for which a peer names no client have the same. */
  public static String nameOf(JobContext job) {
    return nameOf(job.requester(), job.submitter().map(Client::name).orElse(""));
  }

  /** Short, since the path of a socket in {@code TMPDIR} has at most 107 bytes. */
  public static String nameOf(PeerId requester, String client) {
    return digest(requester.toString(), BORROWER_LENGTH) + digest(requester + " " + client, 12);
  }

  /** The name of a new client of the same borrower, whose folders go when they are released. */
  public static String freshClient(String client) {
    return borrowerOf(client) + "-" + digest(UUID.randomUUID().toString(), 11);
  }

  /** In base 36, where twelve characters hold 62 bits. */
  private static String digest(String text, int length) {
    String digits = new BigInteger(Digest.of(text.getBytes(UTF_8)).hex(), 16).toString(36);
    return digits.substring(digits.length() - length);
  }

  /** The client to which a workspace or a home belongs. */
  private static String clientOf(String name) {
    return name.substring(0, name.indexOf('/'));
  }

  /** The borrower to which a client, a workspace or a home belongs. */
  public static String borrowerOf(String name) {
    return name.substring(0, BORROWER_LENGTH);
  }

  /** What the names of a project's workspaces begin with. */
  private static String prefixOf(String client, Optional<String> project) {
    String key =
        project.map(id -> Digest.of(id.getBytes(UTF_8)).hex().substring(0, 10)).orElse("plain");
    return client + "/" + key + "-";
  }

  /**
   * Takes the folders for a run, which the caller must {@link #release}.
   *
   * @return the names of a workspace that no other run has, and of the home
   */
  public synchronized List<String> take(String client, Optional<String> project) {
    String prefix = prefixOf(client, project);
    String workspace = warmest(prefix).orElse(null);
    for (int number = 1; workspace == null; number++) {
      Kept sibling = folders.get(prefix + number);
      workspace = sibling == null || sibling.users == 0 ? prefix + number : null;
    }
    List<String> names = List.of(workspace, client + "/" + HOME);
    adopt(names);
    return names;
  }

  /**
   * The idle sibling that is warmest; empty if none has caches. Of those whose caches have about
   * the same size it is the one that began a run last, since its build is the most recent.
   */
  private Optional<String> warmest(String prefix) {
    List<Kept> idle = select(it -> it.users == 0 && it.name.startsWith(prefix));
    long most = idle.stream().mapToLong(it -> it.caches.total()).max().orElse(0);
    return idle.stream()
        .filter(it -> 2 * it.caches.total() > most)
        .max(Comparator.comparing(it -> it.begunAt))
        .map(it -> it.name);
  }

  private synchronized List<Kept> select(Predicate<Kept> condition) {
    return folders.values().stream().filter(condition).toList();
  }

  private synchronized Kept get(String name) {
    return Objects.requireNonNull(folders.get(name));
  }

  /** Takes the folders of a command that began before this process. */
  public synchronized void adopt(List<String> names) {
    for (String name : names) {
      Kept folder = folders.computeIfAbsent(name, Kept::new);
      folder.users++;
      folder.begunAt = Instant.now();
    }
  }

  /** Gives back the folders of a run whose processes have ended. */
  public synchronized void release(List<String> names) {
    for (String name : names) {
      Kept folder = get(name);
      folder.copy.markIdle();
      inSweep.remove(name);
      folder.users--;
      folder.bytes = -1;
      folder.usedAt = folder.hasFilledDisk ? Instant.EPOCH : Instant.now();
      folder.hasFilledDisk = false;
      boolean _ = root.resolve(name).toFile().setLastModified(folder.usedAt.toEpochMilli());
    }
  }

  /** Notes that an item has ended, and that its workspace stays taken for the next one. */
  public void expectNextItem(String name) {
    copy(name).markIdle();
    inSweep.add(name);
  }

  /** Makes a workspace that is taken the first to go after its release. */
  public synchronized void markDiskFilled(String name) {
    get(name).hasFilledDisk = true;
  }

  /** What a command sees of a workspace or a home. */
  public Path content(String name) {
    return root.resolve(name).resolve("files");
  }

  /** The temporary files beside a workspace. */
  public Path temporary(String name) {
    return root.resolve(name).resolve("tmp");
  }

  /** The files of a workspace that is taken. */
  public synchronized WorkingCopy copy(String name) {
    return get(name).copy;
  }

  /** The caches of a workspace that is taken. */
  public synchronized CacheSizes caches(String name) {
    return get(name).caches;
  }

  public RunDisk disk() {
    return disk;
  }

  /** Empties a workspace that is taken, and in which no command runs. */
  public void empty(String name) {
    Kept folder = get(name);
    copy(name).unload();
    Folders.deleteOrWarn(setAside(name));
    synchronized (this) {
      folder.copy = newCopy(name);
      folder.caches = newCaches(name);
    }
  }

  /**
   * Removes idle folders, only as many as needed, until some bytes fit besides the disk's reserve.
   * One thread does so at a time, so that the room is free when this returns.
   *
   * @param asker the {@linkplain #borrowerOf borrower} that needs the room; null if the machine
   *     itself does
   * @return whether it has freed anything
   */
  public boolean makeRoom(@Nullable String asker, long bytes) {
    if (disk.hasRoomFor(bytes)) {
      return false;
    }
    evicting.lock();
    try {
      boolean hasFreed = removeLeftovers() > 0;
      select(it -> it.users > 0).forEach(it -> it.bytes = -1);
      for (disk.probe(); !disk.hasRoomFor(bytes); disk.probe()) {
        Optional<Eviction.Candidate> next =
            Eviction.next(candidates(), disk.freeBytes(), asker, bytes, Instant.now());
        if (next.isEmpty()) {
          break;
        }
        boolean exists = Files.isDirectory(root.resolve(next.get().name()));
        if (remove(next.get().name()) && exists) {
          LOG.info("The disk needs room, so {} was removed.", root.resolve(next.get().name()));
          sharedFiles(clientOf(next.get().name())).prune();
          hasFreed = true;
        }
      }
      return hasFreed;
    } finally {
      evicting.unlock();
    }
  }

  /** Sizes matter only for the shares, so a single borrower's folders are not measured. */
  private List<Eviction.Candidate> candidates() {
    List<Kept> all = select(_ -> true);
    if (all.stream().map(it -> it.borrower).distinct().count() > 1) {
      for (Kept folder : all) {
        folder.bytes = folder.bytes < 0 ? DiskUsage.of(content(folder.name)).bytes() : folder.bytes;
      }
    }
    synchronized (this) {
      return all.stream()
          .map(
              it ->
                  new Eviction.Candidate(
                      it.name, it.borrower, Math.max(0, it.bytes), it.usedAt, it.users > 0))
          .toList();
    }
  }

  /** Removes the idle workspaces of one project. */
  public Freed removeProject(String client, Optional<String> project) {
    String prefix = prefixOf(client, project);
    return removeAll(it -> it.name.startsWith(prefix));
  }

  /** Removes the idle workspaces of a client, and its home. */
  public Freed removeClient(String client) {
    return removeAll(it -> it.client.equals(client));
  }

  /** Removes all idle workspaces and homes. */
  public Freed removeAll() {
    return removeAll(_ -> true);
  }

  private Freed removeAll(Predicate<Kept> condition) {
    int workspaces = 0;
    int inUse = 0;
    long bytes = 0;
    List<Kept> chosen = select(condition);
    for (Kept folder : chosen) {
      long size = DiskUsage.of(content(folder.name)).exclusiveBytes();
      boolean isRemoved = remove(folder.name);
      bytes += isRemoved ? size : 0;
      workspaces += isRemoved && !folder.isHome() ? 1 : 0;
      inUse += !isRemoved && !folder.isHome() ? 1 : 0;
    }
    for (String client : chosen.stream().map(it -> it.client).distinct().toList()) {
      bytes += sharedFiles(client).prune();
    }
    return new Freed(workspaces, bytes, inUse);
  }

  /** Removes the idle folders of {@linkplain #freshClient fresh clients}. */
  public void removeFresh() {
    for (Kept folder : select(it -> it.users == 0 && it.client.contains("-"))) {
      remove(folder.name);
      if (select(it -> it.client.equals(folder.client)).isEmpty()) {
        sharedFiles.remove(folder.client);
        Folders.deleteOrWarn(root.resolve(folder.client));
      }
    }
  }

  /** The caches that the other workspaces of the same project have. */
  public synchronized Set<String> cachesOfSiblings(String name) {
    String prefix = name.substring(0, name.lastIndexOf('-') + 1);
    return select(it -> it.name.startsWith(prefix) && !it.name.equals(name)).stream()
        .flatMap(it -> it.caches.paths())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The homes of all clients of a borrower, as their commands see them. */
  public List<Path> homesOf(PeerId borrower) {
    String prefix = borrowerOf(nameOf(borrower, ""));
    return select(it -> it.isHome() && it.borrower.equals(prefix)).stream()
        .map(it -> content(it.name))
        .toList();
  }

  /** Returns false if a run has the folder, or it is gone already. */
  private boolean remove(String name) {
    Kept folder;
    Path aside;
    synchronized (this) {
      folder = folders.get(name);
      if (folder == null || folder.users > 0) {
        return false;
      }
      folders.remove(name);
      aside = setAside(name);
    }
    folder.copy.unload();
    Folders.deleteOrWarn(aside);
    return true;
  }

  /** Renames a folder, so that its name is free at once and a crash leaves no half of a cache. */
  private Path setAside(String name) {
    Path folder = root.resolve(name);
    Path aside = folder.resolveSibling(REMOVED + UUID.randomUUID());
    // A full disk may have no room even for the new name.
    if (!folder.toFile().renameTo(aside.toFile())) {
      Folders.deleteOrWarn(folder);
    }
    return aside;
  }

  /** Deletes what a crash has left of removed folders, and shared files that nothing links to. */
  private long removeLeftovers() {
    long bytes = 0;
    for (File client : clients()) {
      for (File folder : Folders.list(client.toPath())) {
        if (folder.getName().startsWith(REMOVED) && isAbandoned(folder)) {
          Folders.deleteOrWarn(folder.toPath());
        }
      }
      bytes += sharedFiles(client.getName()).prune();
    }
    return bytes;
  }

  /** Another thread may be deleting it just now, which changes its time. */
  private static boolean isAbandoned(File removed) {
    return System.currentTimeMillis() - removed.lastModified() > LOADED_MAX.toMillis();
  }

  /** Keeps the memory and the number of workspaces within their limits. It may write and delete. */
  public void tidy() {
    removeFresh();
    List<Kept> latestFirst;
    Set<Kept> stale;
    synchronized (this) {
      Instant staleBefore = Instant.now().minus(LOADED_MAX);
      stale = Set.copyOf(select(it -> it.usedAt.isBefore(staleBefore)));
      latestFirst =
          select(it -> it.users == 0).stream()
              .sorted(Comparator.comparing((Kept it) -> it.usedAt).reversed())
              .toList();
    }
    Map<String, Integer> counts = new HashMap<>();
    long entries = 0;
    for (Kept folder : latestFirst) {
      boolean isLatest = entries == 0;
      entries += folder.copy.loadedEntries();
      if (counts.merge(folder.borrower, 1, Integer::sum) > WORKSPACES_MAX) {
        remove(folder.name);
      } else if (stale.contains(folder) || (entries > LOADED_ENTRIES_MAX && !isLatest)) {
        folder.copy.unload();
      }
    }
  }

  /** Brings the files of the workspaces that no run has to the disk. */
  public void persist() {
    select(it -> it.users == 0).forEach(folder -> folder.copy.persist());
  }

  /** Saves the indexes and frees the watches, when the peer stops. */
  public void close() {
    select(_ -> true).forEach(folder -> folder.copy.unload());
  }
}
