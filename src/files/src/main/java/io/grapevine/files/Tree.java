package io.grapevine.files;

import io.grapevine.files.Directory.Block;
import io.grapevine.files.Directory.Child;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The content of a folder, as an immutable Merkle tree: each directory is a block that names its
 * files and subdirectories by their digests, as in git. After an edit of {@code src/a.py} only the
 * blocks of {@code src} and of the top are new. All others have the digests that they had, so they
 * are not sent, parsed or compared again.
 *
 * <p>The root block has a salt, which makes the id of a tree impossible to guess, so the id is the
 * permission of a client to read the files; a peer must also work on the job. The directories below
 * have none. To guess the digest of one takes the digests and times of all that is in it, and so
 * reveals nothing new. A tree that is made from others gets its salt from theirs, so the same steps
 * give the same id.
 *
 * <p>Nothing in a tree leads out of it. The parent of each entry is a folder of the tree, and a
 * link climbs only at its beginning and no higher than the top. So no chain of links can leave it.
 */
public final class Tree {
  /** Most entries of a tree, at all depths together. */
  public static final int ENTRIES_MAX = 250_000;

  /** Most bytes of all paths and targets of a tree. */
  public static final int TEXT_SIZE_MAX = 32 << 20;

  /** Longest path or target, in bytes. */
  public static final int PATH_LENGTH_MAX = 2048;

  static final int DEPTH_MAX = 128;

  private static final int NAME_LENGTH_MAX = 255;
  private static final int MAGIC = 0x47565402;
  private static final int SALT_SIZE = Digest.SIZE_BYTES;
  private static final int HEADER_SIZE = Integer.BYTES + SALT_SIZE;

  /** The tree without entries. */
  public static final Tree EMPTY = new Tree(Directory.EMPTY, new byte[SALT_SIZE]);

  /** What an entry is. */
  public enum Type {
    FILE,
    FOLDER,
    LINK
  }

  /**
   * A file, a folder or a symbolic link.
   *
   * @param path relative, with slashes; at most 2 048 bytes and 128 names of 255 bytes each. A byte
   *     that is not valid UTF-8 is represented by the lone surrogate U+DC00 plus its value
   * @param mode the permission bits, 0 to 0777; others, such as setuid, are dropped. A link has
   *     0777
   * @param modifiedNanos since 1970; 0 unless this is a file
   * @param content of a file
   * @param target of a link, as it was written. It is relative, and has no ".." after a name
   */
  public record Entry(
      String path,
      Type type,
      int mode,
      long modifiedNanos,
      @Nullable BlobId content,
      @Nullable String target) {

    /**
     * @throws IllegalArgumentException if the path or the target is malformed or leads outside
     */
    public Entry {
      int depth = depth(path);
      require(depth <= DEPTH_MAX, "is not relative", path);
      boolean isFile = type == Type.FILE;
      mode = type == Type.LINK ? 0777 : mode & 0777;
      modifiedNanos = isFile ? modifiedNanos : 0;
      require(isFile == (content != null), "has the wrong content", path);
      require((type == Type.LINK) == (target != null), "has the wrong target", path);
      require(target == null || climbs(target) < depth, "leads outside", path);
    }

    /** A file with mode 0644. */
    public static Entry file(String path, BlobId content, long modifiedNanos) {
      return new Entry(path, Type.FILE, 0644, modifiedNanos, content, null);
    }

    /** A folder with mode 0755. */
    public static Entry folder(String path) {
      return folder(path, 0755);
    }

    public static Entry folder(String path, int mode) {
      return new Entry(path, Type.FOLDER, mode, 0, null, null);
    }

    /** A symbolic link. */
    public static Entry link(String path, String target) {
      return new Entry(path, Type.LINK, 0777, 0, null, target);
    }

    /** The size of a file in bytes, or 0 for a folder or symlink. */
    public long size() {
      return content == null ? 0 : content.size();
    }

    /** Whether this is a file that its owner may execute. */
    public boolean isExecutable() {
      return type == Type.FILE && (mode & 0100) != 0;
    }

    /**
     * Whether two entries are equal apart from their path, mtime, and mode bits other than the
     * owner's execute bit.
     */
    public boolean isLike(@Nullable Entry other) {
      return other != null
          && type == other.type
          && isExecutable() == other.isExecutable()
          && Objects.equals(content, other.content)
          && Objects.equals(target, other.target);
    }

    /**
     * The same entry at another path.
     *
     * @throws IllegalArgumentException if the path is malformed, or a link would lead outside
     */
    public Entry at(String newPath) {
      return new Entry(newPath, type, mode, modifiedNanos, content, target);
    }

    /** The number of names in a path; the largest int if the path is malformed. */
    static int depth(String path) {
      // Reject non-canonical paths, so that two different strings cannot name the same file.
      if (FileNames.length(path) > PATH_LENGTH_MAX || !FileNames.isCanonical(path)) {
        return Integer.MAX_VALUE;
      }
      int depth = 0;
      for (int from = 0, to; from <= path.length(); from = to + 1, depth++) {
        to = path.indexOf('/', from);
        to = to < 0 ? path.length() : to;
        int length = to - from;
        // One prefix match against ".." rejects the empty name, "." and "..".
        if (path.regionMatches(from, "..", 0, length)
            || (length > NAME_LENGTH_MAX / 4
                && FileNames.length(path.substring(from, to)) > NAME_LENGTH_MAX)) {
          return Integer.MAX_VALUE;
        }
      }
      return depth;
    }

    /** Whether a symlink at this path with this target stays inside the tree. */
    public static boolean staysInside(String path, String target) {
      return climbs(target) < depth(path);
    }

    /** The number of ".." with which a target begins; the largest int if it is malformed. */
    static int climbs(String target) {
      if (target.isEmpty()
          || target.startsWith("/")
          || FileNames.length(target) > PATH_LENGTH_MAX
          || !FileNames.isCanonical(target)) {
        return Integer.MAX_VALUE;
      }
      int climbs = 0;
      boolean hasName = false;
      for (String step : target.split("/", -1)) {
        if (!step.equals("..")) {
          hasName |= !step.isEmpty() && !step.equals(".");
        } else if (hasName) {
          // That name may be a link to ".", so "name/.." can be any number of levels higher.
          return Integer.MAX_VALUE;
        } else {
          climbs++;
        }
      }
      return climbs;
    }

    static void require(boolean holds, String fault, String path) {
      if (!holds) {
        throw new IllegalArgumentException(FileNames.printable(path) + " " + fault);
      }
    }
  }

  /**
   * A path at which two trees differ.
   *
   * @param before null if the entry is new
   * @param after null if the entry is gone
   */
  public record Change(String path, @Nullable Entry before, @Nullable Entry after) {}

  private final Directory top;
  private final byte[] salt;
  private volatile @Nullable List<Entry> entries;

  private Tree(Directory top, byte[] salt) {
    Entry.require(top.climbs == 0, "leads outside", "a link");
    this.top = top;
    this.salt = salt;
  }

  /**
   * Creates a tree whose salt is a hash of the secret and the entries, so it reveals nothing about
   * other trees.
   */
  private static Tree salted(Directory top, byte[] secret) {
    ByteBuffer both = ByteBuffer.allocate(secret.length + Digest.SIZE_BYTES);
    both.put(secret).put(top.id().digest().toBytes());
    return new Tree(top, Digest.of(both.array()).toBytes());
  }

  /**
   * A tree with a random salt. Missing parents are added. Of two entries with one path the later
   * one counts.
   *
   * @throws IllegalArgumentException if there are too many entries, or a parent is no folder
   */
  public static Tree of(Collection<Entry> entries) {
    return of(entries, newSecret());
  }

  /** A random secret for {@link #of(Collection, byte[])}. */
  public static byte[] newSecret() {
    byte[] secret = new byte[SALT_SIZE];
    new SecureRandom().nextBytes(secret);
    return secret;
  }

  /** Like {@link #of(Collection)}, but the same entries and secret give the same id. */
  public static Tree of(Collection<Entry> entries, byte[] secret) {
    Map<String, Map<String, Entry>> folders = new HashMap<>();
    for (Entry entry : entries) {
      content(folders, FileNames.parent(entry.path())).put(entry.path(), entry);
    }
    return salted(build(folders, ""), secret);
  }

  /** The entries of a folder by their paths. A folder that is new is added to its parent. */
  private static Map<String, Entry> content(Map<String, Map<String, Entry>> folders, String path) {
    Map<String, Entry> content = folders.get(path);
    if (content == null) {
      content = new HashMap<>();
      folders.put(path, content);
      if (!path.isEmpty()) {
        content(folders, FileNames.parent(path)).putIfAbsent(path, Entry.folder(path));
      }
    }
    return content;
  }

  private static Directory build(Map<String, Map<String, Entry>> folders, String path) {
    Map<String, Entry> content = folders.get(path);
    if (content == null) {
      return Directory.EMPTY;
    }
    String[] paths = content.keySet().toArray(new String[0]);
    Arrays.sort(paths);
    List<Child> children = new ArrayList<>(paths.length);
    for (String inner : paths) {
      Entry entry = Objects.requireNonNull(content.get(inner));
      boolean isFolder = entry.type() == Type.FOLDER;
      Entry.require(isFolder || !folders.containsKey(inner), "is no folder", inner);
      children.add(Child.of(entry, isFolder ? build(folders, inner) : null));
    }
    return Directory.of(children);
  }

  /**
   * Reads a tree, but not its files. Directories that this process has read before are not read
   * again.
   *
   * @throws NoSuchFileException if a block is missing
   * @throws IOException if the blocks are no valid tree
   */
  public static Tree read(Blocks blocks, BlobId id) throws IOException {
    if (id.hasIndex()) {
      throw malformed("it has another format");
    }
    byte[] root = Blobs.readBlock(blocks, id);
    Directory top = new Directory.Reader(blocks).read(withoutHeader(root));
    if (top.climbs > 0) {
      throw malformed("a link leads outside");
    }
    return new Tree(top, Arrays.copyOfRange(root, Integer.BYTES, HEADER_SIZE));
  }

  /** The block of the top directory within a root block. */
  static byte[] withoutHeader(byte[] root) throws IOException {
    if (root.length <= HEADER_SIZE || ByteBuffer.wrap(root).getInt() != MAGIC) {
      throw malformed("it has another format");
    }
    return Arrays.copyOfRange(root, HEADER_SIZE, root.length);
  }

  static IOException malformed(String fault) {
    return new IOException("The tree is malformed: " + fault + ".");
  }

  /** The name of the tree, which is that of its root block. */
  public BlobId id() {
    return root().id();
  }

  private Block root() {
    byte[] bytes = top.blocks.getLast().bytes();
    ByteBuffer root = ByteBuffer.allocate(HEADER_SIZE + bytes.length);
    return Block.of(root.putInt(MAGIC).put(salt).put(bytes).array());
  }

  /** Writes the blocks of the directories, but not those of the files, and returns the id. */
  public BlobId write(Blocks.Sink sink) throws IOException {
    for (Block block : ownBlocks().values()) {
      sink.write(block.bytes());
    }
    return id();
  }

  /** The blocks that {@link #write} would write. */
  public Blocks blocks() {
    return from(ownBlocks());
  }

  private static Blocks from(Map<Digest, Block> blocks) {
    return digest -> {
      Block block = blocks.get(digest);
      if (block == null) {
        throw new NoSuchFileException(digest.hex());
      }
      return block.bytes();
    };
  }

  /**
   * The directory blocks in post-order: each follows the blocks that it refers to, and the root is
   * last.
   */
  private Map<Digest, Block> ownBlocks() {
    Map<Digest, Block> blocks = new LinkedHashMap<>();
    addBlocksBelow(top, blocks);
    Block root = root();
    blocks.put(root.id().digest(), root);
    return blocks;
  }

  private static void addBlocksBelow(Directory directory, Map<Digest, Block> blocks) {
    for (Child child : directory.children) {
      Directory inner = child.inner();
      if (inner != null && !blocks.containsKey(inner.id().digest())) {
        addBlocksBelow(inner, blocks);
        blocks.put(inner.id().digest(), inner.blocks.getLast());
      }
    }
    for (Block page : directory.blocks.subList(0, directory.blocks.size() - 1)) {
      blocks.put(page.id().digest(), page);
    }
  }

  /** Serializes the directory blocks into one array, for storage in a local file. */
  public byte[] toBytes() {
    Collection<Block> blocks = ownBlocks().values();
    int size = 0;
    for (Block block : blocks) {
      size += Integer.BYTES + block.bytes().length;
    }
    ByteBuffer out = ByteBuffer.allocate(size);
    for (Block block : blocks) {
      out.putInt(block.bytes().length).put(block.bytes());
    }
    return out.array();
  }

  /**
   * Parses the output of {@link #toBytes}.
   *
   * @throws IOException if the bytes are not a valid tree
   */
  public static Tree parse(byte[] encoded) throws IOException {
    Map<Digest, Block> blocks = new HashMap<>();
    try {
      for (ByteBuffer in = ByteBuffer.wrap(encoded); ; ) {
        byte[] bytes = new byte[Math.clamp(in.getInt(), 0, BlobId.BLOCK_SIZE)];
        in.get(bytes);
        Block block = Block.of(bytes);
        blocks.put(block.id().digest(), block);
        if (!in.hasRemaining()) {
          return read(from(blocks), block.id());
        }
      }
    } catch (BufferUnderflowException | NoSuchFileException damaged) {
      throw malformed("a block is missing");
    }
  }

  /** All entries, depth first and by name. So a folder comes just before its content. */
  public List<Entry> entries() {
    List<Entry> known = entries;
    if (known == null) {
      List<Entry> all = new ArrayList<>(top.count);
      addEntries(top, "", all);
      known = Collections.unmodifiableList(all);
      entries = known;
    }
    return known;
  }

  private static void addEntries(Directory directory, String path, List<Entry> all) {
    for (Child child : directory.children) {
      all.add(child.in(path));
      if (child.inner() != null) {
        addEntries(child.inner(), all.getLast().path(), all);
      }
    }
  }

  /** The entries directly in a folder, by name; none if there is no such folder. "" is the top. */
  public List<Entry> children(String folder) {
    List<Entry> found = new ArrayList<>();
    for (Child child : directory(folder).children) {
      found.add(child.in(folder));
    }
    return found;
  }

  /** The entry with this path. Links are not followed. */
  public Optional<Entry> find(String path) {
    return Optional.ofNullable(entry(path));
  }

  /** Like {@link #find}; null if there is none. */
  public @Nullable Entry entry(String path) {
    String folder = FileNames.parent(path);
    Child child = path.startsWith("/") ? null : directory(folder).child(FileNames.name(path));
    return child == null ? null : child.in(folder);
  }

  /** Empty if there is no such folder. */
  private Directory directory(String path) {
    Directory directory = top;
    for (int from = 0, to; !path.isEmpty() && from <= path.length(); from = to + 1) {
      to = path.indexOf('/', from);
      to = to < 0 ? path.length() : to;
      directory = inner(directory.child(path.substring(from, to)));
    }
    return directory;
  }

  private static Directory inner(@Nullable Child child) {
    return child == null || child.inner() == null ? Directory.EMPTY : child.inner();
  }

  /** The distinct blobs of the tree's files. */
  public List<BlobId> blobs() {
    Set<BlobId> blobs = new LinkedHashSet<>();
    for (Entry entry : entries()) {
      if (entry.content != null) {
        blobs.add(entry.content);
      }
    }
    return List.copyOf(blobs);
  }

  /** Bytes of all its files, holes included. */
  public long size() {
    return top.size;
  }

  /** The number of its entries, at all depths. */
  public int count() {
    return top.count;
  }

  public boolean isEmpty() {
    return top.count == 0;
  }

  /**
   * Merges two trees. Where both have a path, the entry of {@code later} wins.
   *
   * @throws IllegalArgumentException as {@link #of}
   */
  public Tree plus(Tree later) {
    byte[] salts = ByteBuffer.allocate(2 * SALT_SIZE).put(salt).put(later.salt).array();
    return salted(merge(top, later.top), salts);
  }

  private static Directory merge(Directory earlier, Directory later) {
    if (earlier.count == 0 || later.count == 0) {
      return earlier.count == 0 ? later : earlier;
    }
    Map<String, Child> children = new TreeMap<>();
    earlier.children.forEach(child -> children.put(child.name(), child));
    for (Child child : later.children) {
      Directory below = inner(earlier.child(child.name()));
      Entry.require(child.inner() != null || below.count == 0, "is no folder", child.name());
      children.put(
          child.name(),
          child.inner() == null
              ? child
              : Child.folder(child.name(), child.mode(), merge(below, child.inner())));
    }
    return Directory.of(List.copyOf(children.values()));
  }

  /**
   * The same entries inside a folder.
   *
   * @throws IllegalArgumentException if a path gets too long
   */
  public Tree under(String folder) {
    Directory directory = top;
    for (String path = folder; !path.isEmpty() && !isEmpty(); path = FileNames.parent(path)) {
      directory = Directory.of(List.of(Child.of(Entry.folder(path), directory)));
    }
    return salted(directory, salt);
  }

  /** The content of a folder, without the links that lead out of it. */
  public Tree subtree(String folder) {
    return salted(confine(directory(folder), 0), salt);
  }

  private static Directory confine(Directory directory, int depth) {
    if (directory.climbs <= depth) {
      return directory;
    }
    List<Child> kept = new ArrayList<>();
    for (Child child : directory.children) {
      if (child.inner() != null) {
        kept.add(Child.folder(child.name(), child.mode(), confine(child.inner(), depth + 1)));
      } else if (child.target() == null || Entry.climbs(child.target()) <= depth) {
        kept.add(child);
      }
    }
    return Directory.of(kept);
  }

  /** Returns a tree with the entries whose paths match the predicate, and their parent folders. */
  public Tree filter(Predicate<String> path) {
    return salted(filter(top, "", path), salt);
  }

  private static Directory filter(Directory directory, String folder, Predicate<String> isKept) {
    List<Child> kept = new ArrayList<>();
    boolean isSame = true;
    for (Child child : directory.children) {
      String path = FileNames.join(folder, child.name());
      boolean isWanted = isKept.test(path);
      Directory inner = child.inner() == null ? null : filter(child.inner(), path, isKept);
      if (inner == null && isWanted) {
        kept.add(child);
      } else if (inner != null && (isWanted || inner.count > 0)) {
        kept.add(Child.folder(child.name(), child.mode(), inner));
        isSame &= inner.count == inner(child).count;
      }
    }
    return isSame && kept.size() == directory.children.size() ? directory : Directory.of(kept);
  }

  /**
   * Lists the paths whose entries differ, even if only in mode or mtime, in the order of {@link
   * #entries}. Each entry below an added or removed folder is listed too. Directories that are
   * identical in both trees are skipped.
   */
  public static List<Change> diff(Tree before, Tree after) {
    List<Change> changes = new ArrayList<>();
    diff(before.top, after.top, "", changes);
    return changes;
  }

  private static void diff(Directory before, Directory after, String folder, List<Change> changes) {
    if (before.id().equals(after.id())) {
      return;
    }
    for (int i = 0, j = 0; i < before.children.size() || j < after.children.size(); ) {
      int order =
          i == before.children.size()
              ? 1
              : j == after.children.size()
                  ? -1
                  : before.children.get(i).name().compareTo(after.children.get(j).name());
      String name = (order <= 0 ? before.children.get(i) : after.children.get(j)).name();
      Child old = order <= 0 ? before.children.get(i++) : null;
      Child now = order >= 0 ? after.children.get(j++) : null;
      String path = FileNames.join(folder, name);
      if (old == null || now == null || !old.hasEntryOf(now)) {
        changes.add(
            new Change(
                path, old == null ? null : old.in(folder), now == null ? null : now.in(folder)));
      }
      diff(inner(old), inner(now), path, changes);
    }
  }
}
