package io.grapevine.files;

import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.limits.BoundedMap;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One directory of a {@link Tree} with all that is below it, and its encoding
 * (docs/reference/wire-protocol.md). It is immutable and does not know its own path, so trees share
 * the directories that they have in common.
 *
 * <p>A directory is one block. A large one is a list of pages, which end at names that are chosen
 * by their hash. So a change in a directory of 100 000 files writes one page and the list.
 *
 * <p>Each directory knows the sums and maxima of all that is below it. The limits of a tree are
 * checked against those, and so hold for the tree as it would be on a disk, however often it names
 * the same directory.
 */
final class Directory {
  private static final byte ENTRIES = 0;
  private static final byte PAGES = 1;
  private static final List<Tree.Type> TYPES =
      List.of(Tree.Type.FILE, Tree.Type.FOLDER, Tree.Type.LINK);

  /**
   * The maximum number of entries in a page, so that it fits in a block even with the longest names
   * and symlink targets.
   */
  private static final int PAGE_MAX = 1024;

  private static final int PAGE_MIN = 128;

  /** The maximum size of an encoded entry, without its name and symlink target. */
  private static final int ENTRY_SIZE = 4 + Long.BYTES + Blobs.ID_SIZE;

  static final Directory EMPTY = of(List.of());

  /** An entry of a directory. For a folder, {@code inner} is its content. */
  record Child(
      String name,
      Tree.Type type,
      int mode,
      long modifiedNanos,
      @Nullable BlobId content,
      @Nullable String target,
      @Nullable Directory inner) {

    static Child of(Entry entry, @Nullable Directory inner) {
      return new Child(
          FileNames.name(entry.path()),
          entry.type(),
          entry.mode(),
          entry.modifiedNanos(),
          entry.content(),
          entry.target(),
          inner);
    }

    static Child folder(String name, int mode, Directory inner) {
      return new Child(name, Tree.Type.FOLDER, mode, 0, null, null, inner);
    }

    Entry in(String folder) {
      return new Entry(FileNames.join(folder, name), type, mode, modifiedNanos, content, target);
    }

    /** Whether the entries are equal, whatever is below them. */
    boolean hasEntryOf(Child other) {
      return type == other.type
          && mode == other.mode
          && modifiedNanos == other.modifiedNanos
          && Objects.equals(content, other.content)
          && Objects.equals(target, other.target);
    }

    long size() {
      return inner != null ? inner.size : content != null ? content.size() : 0;
    }
  }

  /** A block of a directory. */
  @SuppressWarnings("ArrayRecordComponent") // Blocks are neither changed nor compared.
  record Block(BlobId id, byte[] bytes) {
    static Block of(byte[] bytes) {
      return new Block(new BlobId(Digest.of(bytes), bytes.length), bytes);
    }
  }

  /** Sorted by name. */
  final List<Child> children;

  /** The directory's pages, if it has any, followed by its own block, whose digest is its id. */
  final List<Block> blocks;

  /** Entries at all depths. */
  final int count;

  /** Bytes of the files at all depths. */
  final long size;

  /** How many levels above this directory its symlinks reach. */
  final int climbs;

  private final int depth;
  private final int pathLength;

  /** Bytes of all paths and targets. */
  private final long textSize;

  private Directory(List<Child> children, List<Block> blocks) {
    long count = children.size();
    long size = 0;
    long textSize = 0;
    int climbs = 0;
    int depth = 0;
    int pathLength = 0;
    for (Child child : children) {
      int length = FileNames.length(child.name);
      size += child.size();
      textSize += length;
      depth = Math.max(depth, 1);
      if (child.inner != null && child.inner.count > 0) {
        count += child.inner.count;
        textSize += child.inner.textSize + (length + 1L) * child.inner.count;
        climbs = Math.max(climbs, child.inner.climbs - 1);
        depth = Math.max(depth, child.inner.depth + 1);
        length += 1 + child.inner.pathLength;
      } else if (child.target != null) {
        textSize += FileNames.length(child.target);
        climbs = Math.max(climbs, Entry.climbs(child.target));
      }
      pathLength = Math.max(pathLength, length);
      requireSmall(count, textSize);
    }
    if (depth > Tree.DEPTH_MAX || pathLength > Tree.PATH_LENGTH_MAX) {
      throw new IllegalArgumentException("a path has at most 128 names in 2048 bytes");
    }
    this.children = children;
    this.blocks = blocks;
    this.count = (int) count;
    this.size = size;
    this.textSize = textSize;
    this.climbs = climbs;
    this.depth = depth;
    this.pathLength = pathLength;
  }

  private static void requireSmall(long count, long textSize) {
    if (count > Tree.ENTRIES_MAX || textSize > Tree.TEXT_SIZE_MAX) {
      throw new IllegalArgumentException(
          "a tree has at most 250000 entries, with 32 MiB of paths and targets");
    }
  }

  /**
   * @param sorted by name, each name once; the directory keeps the list
   * @throws IllegalArgumentException if it passes a limit of a tree
   */
  static Directory of(List<Child> sorted) {
    List<Block> blocks = new ArrayList<>(1);
    if (sorted.size() <= PAGE_MAX / 2) {
      blocks.add(encode(sorted));
      return new Directory(sorted, blocks);
    }
    ByteBuffer list = ByteBuffer.allocate(1 + (1 + sorted.size() / PAGE_MIN) * Blobs.ID_SIZE);
    list.put(PAGES);
    long size = 0;
    for (int from = 0, to = 1; to <= sorted.size(); to++) {
      Child last = sorted.get(to - 1);
      size += last.size();
      boolean isBoundary = to - from >= PAGE_MIN && endsPage(last.name);
      if (isBoundary || to - from == PAGE_MAX || to == sorted.size()) {
        blocks.add(encode(sorted.subList(from, to)));
        putReference(list, blocks.getLast().id(), size);
        from = to;
        size = 0;
      }
    }
    blocks.add(Block.of(written(list)));
    return new Directory(sorted, blocks);
  }

  /**
   * Whether a page may end after this name, which is true for one name in 256. The multiplier
   * spreads the hashes of names such as 1, 2, 3.
   */
  private static boolean endsPage(String name) {
    return (name.hashCode() * 0x9e3779b9) >>> 24 == 0;
  }

  private static Block encode(List<Child> children) {
    int room = 1;
    for (Child child : children) {
      room += ENTRY_SIZE + FileNames.length(child.name);
      room += child.target == null ? 0 : FileNames.length(child.target);
    }
    ByteBuffer out = ByteBuffer.allocate(room).put(ENTRIES);
    for (Child child : children) {
      byte[] name = FileNames.toBytes(child.name);
      out.put((byte) TYPES.indexOf(child.type)).putChar((char) child.mode);
      out.put((byte) name.length).put(name);
      if (child.content != null) {
        Blobs.putId(out.putLong(child.modifiedNanos), child.content);
      } else if (child.inner != null) {
        putReference(out, child.inner.id(), child.inner.size);
      } else if (child.target != null) {
        byte[] target = FileNames.toBytes(child.target);
        out.putChar((char) target.length).put(target);
      }
    }
    return Block.of(written(out));
  }

  private static void putReference(ByteBuffer out, BlobId block, long size) {
    out.put(block.digest().toBytes()).putLong(size).putInt((int) block.size());
  }

  private static byte[] written(ByteBuffer out) {
    return take(out.flip(), out.remaining());
  }

  BlobId id() {
    return blocks.getLast().id();
  }

  @Nullable Child child(String name) {
    int low = 0;
    for (int high = children.size() - 1; low <= high; ) {
      int middle = (low + high) >>> 1;
      int order = children.get(middle).name.compareTo(name);
      if (order == 0) {
        return children.get(middle);
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return null;
  }

  /** The nodes that a block of a directory names. */
  static List<Node> references(byte[] block) throws IOException {
    List<Node> nodes = new ArrayList<>();
    for (Decoded decoded : decode(block)) {
      if (decoded.below != null) {
        nodes.add(decoded.below);
      }
    }
    return nodes;
  }

  /**
   * A decoded item of a directory block.
   *
   * @param child the entry, or null for a page. A folder's content is not loaded yet
   * @param below the node that the item refers to, or null for a symlink
   */
  private record Decoded(@Nullable Child child, @Nullable Node below) {}

  private static List<Decoded> decode(byte[] block) throws IOException {
    try {
      ByteBuffer in = ByteBuffer.wrap(block);
      byte form = in.get();
      if (form != ENTRIES && form != PAGES) {
        throw Tree.malformed("a directory has another format");
      }
      List<Decoded> items = new ArrayList<>();
      while (in.hasRemaining()) {
        items.add(form == PAGES ? new Decoded(null, getReference(in)) : decodeEntry(in));
      }
      return items;
    } catch (BufferUnderflowException | IndexOutOfBoundsException broken) {
      throw Tree.malformed("a directory cannot be decoded");
    } catch (IllegalArgumentException invalid) {
      throw Tree.malformed(String.valueOf(invalid.getMessage()));
    }
  }

  private static Decoded decodeEntry(ByteBuffer in) {
    Tree.Type type = TYPES.get(in.get());
    int mode = in.getChar() & 0777;
    String name = FileNames.fromBytes(take(in, in.get() & 0xff));
    Entry.require(name.indexOf('/') < 0 && Entry.depth(name) == 1, "is no name", name);
    return switch (type) {
      case FILE -> {
        long modified = in.getLong();
        BlobId content = Blobs.getId(in);
        Child file = new Child(name, type, mode, modified, content, null, null);
        yield new Decoded(file, Node.blob(content));
      }
      case FOLDER ->
          new Decoded(new Child(name, type, mode, 0, null, null, null), getReference(in));
      case LINK -> {
        String target = FileNames.fromBytes(take(in, in.getChar()));
        Entry.require(Entry.climbs(target) <= Tree.DEPTH_MAX, "leads outside", name);
        yield new Decoded(new Child(name, type, 0777, 0, null, target, null), null);
      }
    };
  }

  private static Node getReference(ByteBuffer in) {
    Digest digest = Blobs.getDigest(in);
    long size = in.getLong();
    if (size < 0 || size > Tree.ENTRIES_MAX * BlobId.SIZE_MAX) {
      throw new IllegalArgumentException("a directory has an impossible size");
    }
    return new Node(Node.Kind.FOLDER, new BlobId(digest, in.getInt()), size);
  }

  private static byte[] take(ByteBuffer in, int count) {
    byte[] bytes = new byte[count];
    in.get(bytes);
    return bytes;
  }

  /**
   * Reads the directories of one tree. Those that this process has read before, for any tree, come
   * from a cache that the garbage collector may empty. So the next version of a project costs only
   * the directories that have changed.
   */
  static final class Reader {
    private static final int CACHED_MAX = 50_000;
    private static final Map<BlobId, SoftReference<Directory>> CACHE = new BoundedMap<>(CACHED_MAX);

    private final Blocks blocks;
    private final Map<BlobId, Directory> seen = new HashMap<>();
    private long count;
    private long textSize;

    Reader(Blocks blocks) {
      this.blocks = blocks;
    }

    /**
     * @throws IOException if a block is missing or malformed, or a limit is exceeded
     */
    Directory read(byte[] top) throws IOException {
      try {
        return parse(Block.of(top), 0);
      } catch (IllegalArgumentException tooLarge) {
        throw Tree.malformed(String.valueOf(tooLarge.getMessage()));
      }
    }

    private Directory parse(Block block, int depth) throws IOException {
      List<Block> own = new ArrayList<>(1);
      List<Child> children = new ArrayList<>();
      for (Decoded item : decodeCounting(block.bytes)) {
        if (item.child != null) {
          add(children, item, depth);
          continue;
        }
        BlobId page = Objects.requireNonNull(item.below).block();
        own.add(new Block(page, Blobs.readBlock(blocks, page)));
        int before = children.size();
        for (Decoded inPage : decodeCounting(own.getLast().bytes)) {
          add(children, inPage, depth);
        }
        if (children.size() == before) {
          throw Tree.malformed("a page is empty");
        }
      }
      own.add(block);
      return new Directory(children, own);
    }

    /**
     * Decodes a block and checks the running totals, so that an oversized tree fails before it
     * fills the heap.
     */
    private List<Decoded> decodeCounting(byte[] block) throws IOException {
      List<Decoded> items = decode(block);
      if (block[0] == ENTRIES) {
        count += items.size();
        textSize += Math.max(0, block.length - 1L - (long) items.size() * ENTRY_SIZE);
      } else if (items.size() > Tree.ENTRIES_MAX / PAGE_MIN + 1) {
        throw Tree.malformed("a directory has too many pages");
      }
      requireSmall(count, textSize);
      return items;
    }

    private void add(List<Child> children, Decoded item, int depth) throws IOException {
      Child child = item.child;
      if (child == null || depth >= Tree.DEPTH_MAX) {
        throw Tree.malformed("it is nested too deeply");
      }
      if (!children.isEmpty() && children.getLast().name.compareTo(child.name) >= 0) {
        throw Tree.malformed(FileNames.printable(child.name) + " is out of order");
      }
      if (child.type == Tree.Type.FOLDER) {
        Node node = Objects.requireNonNull(item.below);
        child = Child.folder(child.name, child.mode, directory(node.block(), depth + 1));
        if (child.size() != node.size()) {
          throw Tree.malformed(FileNames.printable(child.name) + " has another size");
        }
      }
      children.add(child);
    }

    private Directory directory(BlobId id, int depth) throws IOException {
      Directory directory = seen.get(id);
      if (directory == null) {
        synchronized (CACHE) {
          SoftReference<Directory> cached = CACHE.get(id);
          directory = cached == null ? null : cached.get();
        }
      }
      if (directory == null) {
        directory = parse(new Block(id, Blobs.readBlock(blocks, id)), depth);
        synchronized (CACHE) {
          CACHE.put(id, new SoftReference<>(directory));
        }
      }
      seen.put(id, directory);
      return directory;
    }
  }
}
