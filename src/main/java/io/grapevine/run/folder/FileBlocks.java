package io.grapevine.run.folder;

import static io.grapevine.job.BlobId.BLOCK_SIZE;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.Listing.Found;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The blocks of files, read where the files are. Safe for use by many threads. */
final class FileBlocks implements Blocks {
  /** All threads share a file above this size. Below, each has a file of its own. */
  private static final long LARGE = 8L * BLOCK_SIZE;

  private static final int INDEX = -1;

  private record Place(Found file, Hashed hashed, int number) {}

  private final Map<Digest, Place> places = new ConcurrentHashMap<>();

  void add(Found file, Hashed hashed) {
    for (int number = 0; number < hashed.blocks().size(); number++) {
      places.put(hashed.blocks().get(number), new Place(file, hashed, number));
    }
    places.putIfAbsent(hashed.content().digest(), new Place(file, hashed, INDEX));
  }

  @Override
  public byte[] read(Digest digest) throws IOException {
    Place place = places.get(digest);
    if (place == null) {
      throw new NoSuchFileException(digest.hex());
    }
    if (place.number() == INDEX) {
      return place.hashed().index();
    }
    Found file = place.file();
    FileStamp stamp = place.hashed().stamp();
    String name = FileNames.name(file.place());
    try (OpenFolder folder = OpenFolder.of(file.root(), FileNames.parent(file.place()))) {
      FileStamp now = folder.stamp(name);
      if (now != null && now.isFile()) {
        try (FileChannel channel = folder.read(name)) {
          byte[] block = read(channel, stamp.size(), place.number());
          if (stamp.equals(folder.stamp(name)) || Digest.of(block).equals(digest)) {
            return block;
          }
        }
      }
    } catch (FileSystemException gone) {
      throw new FileChangedException(file.path());
    }
    throw new FileChangedException(file.path());
  }

  /** Gives the blocks of a file to a sink. Null if it is no file, or changed in two tries. */
  static @Nullable Hashed hash(OpenFolder folder, String name, long sizeMax, Sink sink)
      throws IOException {
    for (int tries = 0; tries < 2; tries++) {
      FileStamp stamp = folder.stamp(name);
      if (stamp == null || !stamp.isFile() || stamp.size() > sizeMax) {
        return null;
      }
      Digest[] digests = new Digest[FolderIndex.blockCount(stamp.size())];
      try (FileChannel channel = folder.read(name)) {
        // The stamp was taken by path, so it may be of another file.
        if (channel.size() != stamp.size()) {
          continue;
        }
        forEachBlock(stamp.size(), i -> digests[i] = sink.write(read(channel, stamp.size(), i)));
      }
      if (stamp.equals(folder.stamp(name))) {
        Hashed hashed = new Hashed(stamp, List.of(digests));
        if (digests.length > 1) {
          sink.write(hashed.index());
        }
        return hashed;
      }
    }
    return null;
  }

  /** The block is shorter if the file has shrunk. */
  private static byte[] read(FileChannel channel, long size, int number) throws IOException {
    long start = (long) number * BLOCK_SIZE;
    ByteBuffer block = ByteBuffer.allocate((int) Math.min(BLOCK_SIZE, size - start));
    while (block.hasRemaining()) {
      if (channel.read(block, start + block.position()) < 0) {
        return Arrays.copyOf(block.array(), block.position());
      }
    }
    return block.array();
  }

  /** Writes the blocks that differ from the present ones, and cuts off the rest. */
  static List<Digest> write(FileChannel channel, List<Digest> present, BlobId id, Blocks blocks)
      throws IOException {
    List<BlobId> all = Blobs.blocks(blocks, id);
    List<Digest> digests = all.stream().map(BlobId::digest).toList();
    forEachBlock(
        id.size(),
        number -> {
          if (number >= present.size() || !present.get(number).equals(digests.get(number))) {
            ByteBuffer block = ByteBuffer.wrap(Blobs.readBlock(blocks, all.get(number)));
            while (block.hasRemaining()) {
              channel.write(block, (long) number * BLOCK_SIZE + block.position());
            }
          }
        });
    if (!present.isEmpty()) {
      channel.truncate(id.size());
    }
    return digests;
  }

  /** Small files side by side, then large ones in turn, with their blocks side by side. */
  static <T> void forEachFile(List<T> files, ToLongFunction<T> size, Parallel.Task<T> task)
      throws IOException {
    Parallel.forEach(files.stream().filter(it -> size.applyAsLong(it) <= LARGE).toList(), task);
    for (T file : files) {
      if (size.applyAsLong(file) > LARGE) {
        Parallel.forEach(List.of(file), task);
      }
    }
  }

  private static void forEachBlock(long size, Parallel.Task<Integer> task) throws IOException {
    int count = FolderIndex.blockCount(size);
    if (size > LARGE) {
      Parallel.forEach(IntStream.range(0, count).boxed().toList(), task);
    } else {
      for (int number = 0; number < count; number++) {
        task.run(number);
      }
    }
  }
}
