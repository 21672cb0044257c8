package io.grapevine.files;

import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The content of a folder, stored as a blob. A salt makes its id impossible to guess, so the id is
 * the permission to read the files.
 *
 * <p>Nothing in a tree leads out of it. The parent of each entry is a folder of the tree, and a
 * link climbs only at its beginning and no higher than the top. So no chain of links can leave it.
 *
 * <p>A tree that is made from others has a salt that is made from theirs. The same steps give the
 * same id.
 */
public final class Tree {
  /** Most entries of a tree. */
  public static final int ENTRIES_MAX = 250_000;

  /** Largest encoded tree, in bytes. */
  public static final int ENCODED_SIZE_MAX = 32 << 20;

  public static final int PATH_LENGTH_MAX = 2048;
  private static final int DEPTH_MAX = 128;
  private static final int MAGIC = 0x47565401;
  private static final int SALT_SIZE = Digest.SIZE_BYTES;

  /** What an entry is. The order is part of the encoding. */
  public enum Type {
    FILE,
    FOLDER,
    LINK
  }

  /**
   * A file, a folder or a symbolic link.
   *
   * @param path relative, with slashes; at most 2 048 bytes and 128 names of 255 bytes each. A byte
   *     that is no UTF-8 is the lone surrogate U+DC00 plus its value
   * @param mode the permission bits, 0 to 0777; others, such as setuid, are dropped. A link has
   *     0777
   * @param modifiedNanos since 1970; 0 unless this is a file
   * @param content of a file
   * @param target of a link: ".", or any number of ".." and then names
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
      String[] names = path.split("/", -1);
      require(names.length <= DEPTH_MAX && areNames(path, names, 0), "is not relative", path);
      boolean isFile = type == Type.FILE;
      mode = type == Type.LINK ? 0777 : mode & 0777;
      modifiedNanos = isFile ? modifiedNanos : 0;
      require(isFile == (content != null), "has the wrong content", path);
      require((type == Type.LINK) == (target != null), "has the wrong target", path);
      if (target != null && !target.equals(".")) {
        String[] steps = target.split("/", -1);
        int climbs = 0;
        while (climbs < steps.length && steps[climbs].equals("..")) {
          climbs++;
        }
        require(climbs < names.length && areNames(target, steps, climbs), "leads outside", path);
      }
    }

    /** A file with mode 0644. */
    public static Entry file(String path, BlobId content, long modifiedNanos) {
      return new Entry(path, Type.FILE, 0644, modifiedNanos, content, null);
    }

    /** A folder with mode 0755. */
    public static Entry folder(String path) {
      return folder(path, 0755);
    }

    /** A folder. */
    public static Entry folder(String path, int mode) {
      return new Entry(path, Type.FOLDER, mode, 0, null, null);
    }

    /** A symbolic link. */
    public static Entry link(String path, String target) {
      return new Entry(path, Type.LINK, 0777, 0, null, target);
    }

    /** Bytes of a file; else 0. */
    public long size() {
      return content == null ? 0 : content.size();
    }

    /** Whether this is a file that its owner may execute. */
    public boolean isExecutable() {
      return type == Type.FILE && (mode & 0100) != 0;
    }

    /** Whether the two differ at most in path, time, and mode bits other than the owner's x. */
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

    private static boolean areNames(String text, String[] names, int first) {
      for (int i = first; i < names.length; i++) {
        String name = names[i];
        if (name.isEmpty() || name.equals(".") || name.equals("..")) {
          return false;
        }
        if (FileNames.toBytes(name).length > 255) {
          return false;
        }
      }
      // Two texts must not stand for the same bytes.
      byte[] bytes = FileNames.toBytes(text);
      return bytes.length <= PATH_LENGTH_MAX
          && text.indexOf(0) < 0
          && FileNames.fromBytes(bytes).equals(text);
    }
  }

  /**
   * A path at which two trees differ.
   *
   * @param before null if the entry is new
   * @param after null if the entry is gone
   */
  public record Change(String path, @Nullable Entry before, @Nullable Entry after) {}

  /** The tree without entries. */
  public static final Tree EMPTY = of(List.of(), new byte[SALT_SIZE]);

  private final List<Entry> entries;
  private final byte[] encoded;

  private Tree(List<Entry> sorted, byte[] encoded) {
    this.entries = Collections.unmodifiableList(sorted);
    this.encoded = encoded;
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

  public static byte[] newSecret() {
    byte[] secret = new byte[SALT_SIZE];
    new SecureRandom().nextBytes(secret);
    return secret;
  }

  /** The salt is the digest of the secret and the entries, so it tells nothing of other trees. */
  public static Tree of(Collection<Entry> entries, byte[] secret) {
    TreeMap<String, Entry> byPath = new TreeMap<>();
    for (Entry entry : entries) {
      byPath.put(entry.path(), entry);
    }
    for (Entry entry : entries) {
      String parent = FileNames.parent(entry.path());
      while (!parent.isEmpty() && !byPath.containsKey(parent) && byPath.size() <= ENTRIES_MAX) {
        byPath.put(parent, Entry.folder(parent));
        parent = FileNames.parent(parent);
      }
    }
    List<Entry> sorted = new ArrayList<>(byPath.values());
    byte[] encoded = encode(sorted, secret);
    System.arraycopy(Digest.of(encoded).toBytes(), 0, encoded, Integer.BYTES, SALT_SIZE);
    return new Tree(sorted, encoded).checked();
  }

  private static byte[] encode(List<Entry> sorted, byte[] salt) {
    long size = Integer.BYTES + SALT_SIZE;
    for (Entry entry : sorted) {
      size += 1 + 2 * Short.BYTES + FileNames.toBytes(entry.path()).length;
      size += entry.content == null ? 0 : 2 * Long.BYTES + Digest.SIZE_BYTES;
      size += entry.target == null ? 0 : Short.BYTES + FileNames.toBytes(entry.target).length;
    }
    requireSmall(sorted.size(), size);
    ByteBuffer out = ByteBuffer.allocate((int) size).putInt(MAGIC).put(salt);
    for (Entry entry : sorted) {
      put(out.put((byte) Arrays.binarySearch(Type.values(), entry.type())), entry.path());
      out.putShort((short) entry.mode());
      if (entry.content != null) {
        out.putLong(entry.modifiedNanos()).putLong(entry.size());
        out.put(entry.content.digest().toBytes());
      } else if (entry.target != null) {
        put(out, entry.target);
      }
    }
    return out.array();
  }

  private static void put(ByteBuffer out, String text) {
    byte[] bytes = FileNames.toBytes(text);
    out.putShort((short) bytes.length).put(bytes);
  }

  /**
   * Reads what {@link #toBytes} gave. The tree keeps the array.
   *
   * @throws IOException if the bytes are no valid tree
   */
  public static Tree parse(byte[] encoded) throws IOException {
    try {
      ByteBuffer in = ByteBuffer.wrap(encoded);
      require(in.getInt() == MAGIC, "has another format", "the list");
      take(in, SALT_SIZE);
      List<Entry> entries = new ArrayList<>();
      while (in.hasRemaining()) {
        Entry entry = decode(in);
        require(
            entries.isEmpty() || entries.getLast().path().compareTo(entry.path()) < 0,
            "is out of order",
            entry.path());
        entries.add(entry);
        requireSmall(entries.size(), encoded.length);
      }
      return new Tree(entries, encoded).checked();
    } catch (BufferUnderflowException | IndexOutOfBoundsException malformed) {
      throw new IOException("The tree is malformed.", malformed);
    } catch (IllegalArgumentException invalid) {
      throw new IOException("The tree is malformed: " + invalid.getMessage() + ".", invalid);
    }
  }

  private static Entry decode(ByteBuffer in) {
    Type type = Type.values()[in.get()];
    String path = FileNames.fromBytes(take(in, in.getChar()));
    int mode = in.getChar();
    return switch (type) {
      case FOLDER -> Entry.folder(path, mode);
      case LINK -> Entry.link(path, FileNames.fromBytes(take(in, in.getChar())));
      case FILE -> {
        long modified = in.getLong();
        long size = in.getLong();
        BlobId content = new BlobId(Digest.ofDigest(take(in, Digest.SIZE_BYTES)), size);
        yield new Entry(path, type, mode, modified, content, null);
      }
    };
  }

  private static byte[] take(ByteBuffer in, int count) {
    byte[] bytes = new byte[count];
    in.get(bytes);
    return bytes;
  }

  private Tree checked() {
    for (Entry entry : entries) {
      String parent = FileNames.parent(entry.path());
      Entry found = parent.isEmpty() ? null : entry(parent);
      require(
          parent.isEmpty() || (found != null && found.type() == Type.FOLDER),
          "is in no folder",
          entry.path());
    }
    return this;
  }

  private static void requireSmall(int count, long size) {
    if (count > ENTRIES_MAX || size > ENCODED_SIZE_MAX) {
      throw new IllegalArgumentException("a tree has at most 250000 entries in 32 MiB");
    }
  }

  private static void require(boolean holds, String fault, String path) {
    if (!holds) {
      throw new IllegalArgumentException(FileNames.printable(path) + " " + fault);
    }
  }

  /**
   * Reads a tree, but not its files.
   *
   * @throws IOException if a block is missing, or the blob is no valid tree
   */
  public static Tree read(Blocks blocks, BlobId id) throws IOException {
    if (id.size() > ENCODED_SIZE_MAX) {
      throw new IOException("The tree is malformed: it has more than 32 MiB.");
    }
    try (InputStream in = Blobs.read(blocks, id)) {
      return parse(in.readAllBytes());
    }
  }

  /** Writes the tree, but not its files. */
  public BlobId write(Blocks.Sink sink) throws IOException {
    return Blobs.write(sink, new ByteArrayInputStream(encoded));
  }

  /** The content of its blob. */
  public byte[] toBytes() {
    return encoded.clone();
  }

  /** All entries. A folder comes before its content. */
  public List<Entry> entries() {
    return entries;
  }

  /** The entry with this path. Links are not followed. */
  public Optional<Entry> find(String path) {
    return Optional.ofNullable(entry(path));
  }

  public @Nullable Entry entry(String path) {
    int low = 0;
    int high = entries.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = entries.get(middle).path().compareTo(path);
      if (order == 0) {
        return entries.get(middle);
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return null;
  }

  /** The contents of its files, each once. */
  public List<BlobId> blobs() {
    Set<BlobId> blobs = new LinkedHashSet<>();
    for (Entry entry : entries) {
      if (entry.content != null) {
        blobs.add(entry.content);
      }
    }
    return List.copyOf(blobs);
  }

  /** Bytes of all its files. */
  public long size() {
    return entries.stream().mapToLong(Entry::size).sum();
  }

  /** Whether it has no entry. */
  public boolean isEmpty() {
    return entries.isEmpty();
  }

  /**
   * The entries of both. Those of {@code later} replace those with the same path.
   *
   * @throws IllegalArgumentException as {@link #of}
   */
  public Tree plus(Tree later) {
    List<Entry> both = new ArrayList<>(entries);
    both.addAll(later.entries);
    byte[] salts = ByteBuffer.allocate(2 * SALT_SIZE).put(salt()).put(later.salt()).array();
    return of(both, Digest.of(salts).toBytes());
  }

  /**
   * The same entries inside a folder.
   *
   * @throws IllegalArgumentException if a path gets too long
   */
  public Tree under(String folder) {
    return of(entries.stream().map(it -> it.at(folder + "/" + it.path())).toList(), salt());
  }

  /** The content of a folder, without the links that lead out of it. */
  public Tree subtree(String folder) {
    String prefix = folder + "/";
    List<Entry> inside = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.path().startsWith(prefix)) {
        String path = entry.path().substring(prefix.length());
        String out = "../".repeat(path.split("/", -1).length);
        if (entry.target == null || !(entry.target + "/").startsWith(out)) {
          inside.add(entry.at(path));
        }
      }
    }
    return of(inside, salt());
  }

  /** The entries with such a path, and their parents. */
  public Tree filter(Predicate<String> path) {
    return of(entries.stream().filter(it -> path.test(it.path())).toList(), salt());
  }

  /**
   * The paths whose entries are not equal, be it only in mode or time. A folder comes before its
   * content. Each entry below a folder that is new or gone has a change of its own.
   */
  public static List<Change> diff(Tree before, Tree after) {
    TreeMap<String, Change> changes = new TreeMap<>();
    for (Tree tree : List.of(before, after)) {
      for (Entry entry : tree.entries) {
        String path = entry.path();
        if (!Objects.equals(before.entry(path), after.entry(path))) {
          changes.put(path, new Change(path, before.entry(path), after.entry(path)));
        }
      }
    }
    return List.copyOf(changes.values());
  }

  /** The entries that are new or differ in more than their time, and their parents. */
  public Tree changedSince(Tree base) {
    return of(entries.stream().filter(it -> !it.isLike(base.entry(it.path()))).toList(), salt());
  }

  private byte[] salt() {
    return Arrays.copyOfRange(encoded, Integer.BYTES, Integer.BYTES + SALT_SIZE);
  }
}
