package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.IoAction;
import io.grapevine.files.Manifest;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.run.folder.Parallel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import tools.jackson.databind.JsonNode;

/** Moves trees to and from the peer. Each call can be repeated, and continues where it broke. */
final class FileClient {
  private static final String BLOCKS = "/api/v1/blocks";
  private static final Map<String, String> TEXT = Map.of("Content-Type", "text/plain");
  private static final Map<String, String> BYTES =
      Map.of("Content-Type", "application/octet-stream");

  /** Blocks in one call. Together they have the size of one block at most. */
  private static final int GROUP_MAX = 1000;

  private final PeerClient peer;

  /** Repeats the last {@link #fetch}. */
  private volatile IoAction fetchAgain = () -> {};

  FileClient(PeerClient peer) {
    this.peer = peer;
  }

  /**
   * Sends the blocks that the peer lacks. It keeps them for an hour, and then while a job names
   * their tree.
   *
   * @param files gives the blocks of the trees' files
   * @param progress gets the bytes that were sent so far, on any thread
   * @return the ids of the trees, in their order
   */
  List<BlobId> upload(List<Tree> trees, Blocks files, LongConsumer progress) throws IOException {
    Map<Digest, byte[]> lists = new HashMap<>();
    Blocks source = digest -> lists.containsKey(digest) ? lists.get(digest) : files.read(digest);
    List<BlobId> ids = new ArrayList<>();
    Set<BlobId> blocks = new LinkedHashSet<>();
    for (Tree tree : trees) {
      ids.add(tree.write(block -> keep(block, lists)));
      blocks.addAll(Manifest.of(source, ids.getLast()).blocks().toList());
    }
    List<BlobId> missing = new ArrayList<>();
    for (List<BlobId> asked : groups(blocks, Long.MAX_VALUE)) {
      try (InputStream answer = post("/missing", asked)) {
        new String(answer.readAllBytes(), US_ASCII)
            .lines()
            .map(BlobId::parse)
            .forEach(missing::add);
      }
    }
    AtomicLong sent = new AtomicLong();
    Parallel.forEach(
        groups(missing, BlobId.BLOCK_SIZE),
        group -> progress.accept(sent.addAndGet(send(group, source))));
    return ids;
  }

  private static Digest keep(byte[] block, Map<Digest, byte[]> blocks) {
    Digest digest = Digest.of(block);
    blocks.put(digest, block.clone());
    return digest;
  }

  private long send(List<BlobId> group, Blocks source) throws IOException {
    // Read first: a failure while the body is written would look like one of the peer.
    List<byte[]> contents = new ArrayList<>();
    long size = 0;
    for (BlobId block : group) {
      contents.add(source.read(block.digest()));
      size += block.size();
    }
    PeerClient.Body body =
        out -> {
          for (int i = 0; i < group.size(); i++) {
            out.write((group.get(i) + "\n").getBytes(US_ASCII));
            out.write(contents.get(i));
          }
        };
    peer.open("POST", BLOCKS, BYTES, body).close();
    return size;
  }

  /**
   * Waits until the peer has a tree with all its files. If a later read finds that the peer has
   * dropped a damaged block, the tree is fetched again.
   *
   * @param from ids or names of the peers that may have it
   * @param progress gets the size of the files every few seconds
   */
  void fetch(BlobId tree, List<String> from, LongConsumer progress) throws IOException {
    fetchAgain = () -> fetch(tree, from, progress);
    String query = String.join("&from=", from.stream().map(PeerClient::encode).toList());
    while (true) {
      JsonNode state =
          peer.call("POST", "/api/v1/trees/" + tree + "/fetch?from=" + query, Map.of());
      if (state.path("complete").asBoolean(false)) {
        return;
      }
      progress.accept(state.path("totalBytes").asLong(0));
    }
  }

  /** Reads a tree that the peer has. */
  Tree tree(BlobId id) throws IOException {
    return Tree.read(new Download(List.of(id)), id);
  }

  /** The blocks of a tree's files, which the peer has. They come fastest in the tree's order. */
  Blocks blocks(Tree tree) {
    return new Download(tree.blobs());
  }

  private InputStream post(String path, List<BlobId> blocks) throws IOException {
    StringBuilder lines = new StringBuilder();
    blocks.forEach(block -> lines.append(block).append('\n'));
    return peer.open(
        "POST", BLOCKS + path, TEXT, out -> out.write(lines.toString().getBytes(US_ASCII)));
  }

  private static List<List<BlobId>> groups(Collection<BlobId> blocks, long bytesMax) {
    List<List<BlobId>> groups = new ArrayList<>();
    long bytes = 0;
    for (BlobId block : blocks) {
      bytes += block.size();
      if (groups.isEmpty() || groups.getLast().size() == GROUP_MAX || bytes > bytesMax) {
        groups.add(new ArrayList<>());
        bytes = block.size();
      }
      groups.getLast().add(block);
    }
    return groups;
  }

  /** Reads a small file together with its neighbours, and checks each block. */
  private final class Download implements Blocks {
    private static final int KEPT_GROUPS = 4;

    private final Map<Digest, List<BlobId>> groups = new ConcurrentHashMap<>();
    private final Map<Digest, BlobId> indexed = new HashMap<>();
    private final List<Map<Digest, byte[]>> kept = new ArrayList<>();

    Download(List<BlobId> blobs) {
      List<BlobId> small = new ArrayList<>();
      for (BlobId blob : blobs) {
        if (blob.hasIndex()) {
          indexed.put(blob.digest(), blob);
        } else {
          small.add(blob);
        }
      }
      for (List<BlobId> group : groups(small, BlobId.BLOCK_SIZE)) {
        group.forEach(block -> groups.put(block.digest(), group));
      }
    }

    @Override
    public byte[] read(Digest digest) throws IOException {
      BlobId large = indexed.get(digest);
      if (large != null) {
        byte[] index = readAlone(Blobs.index(large));
        for (BlobId block : Blobs.blocks(_ -> index, large)) {
          groups.putIfAbsent(block.digest(), List.of(block));
        }
        return index;
      }
      List<BlobId> group = groups.get(digest);
      if (group == null) {
        throw new NoSuchFileException(digest.hex());
      }
      return group.size() == 1 ? readAlone(group.getFirst()) : readAmong(group, digest);
    }

    private byte[] readAlone(BlobId block) throws IOException {
      try (InputStream in = open(List.of(block))) {
        return next(in, block);
      }
    }

    private synchronized byte[] readAmong(List<BlobId> group, Digest digest) throws IOException {
      for (Map<Digest, byte[]> blocks : kept) {
        if (blocks.containsKey(digest)) {
          return blocks.get(digest);
        }
      }
      Map<Digest, byte[]> blocks = new HashMap<>();
      try (InputStream in = open(group)) {
        for (BlobId block : group) {
          blocks.put(block.digest(), next(in, block));
        }
      }
      kept.addFirst(blocks);
      if (kept.size() > KEPT_GROUPS) {
        kept.removeLast();
      }
      return readAmong(group, digest);
    }

    private InputStream open(List<BlobId> blocks) throws IOException {
      try {
        return post("/read", blocks);
      } catch (PeerException refused) {
        if (refused.status() != 404) {
          throw refused;
        }
        fetchAgain.run();
        return post("/read", blocks);
      }
    }

    private static byte[] next(InputStream in, BlobId id) throws IOException {
      byte[] block = new byte[(int) id.size()];
      if (in.readNBytes(block, 0, block.length) < block.length) {
        throw new PeerException(PeerException.NO_ANSWER, "The transfer broke. Look at its log.");
      }
      if (!Digest.of(block).equals(id.digest())) {
        throw new CommandException("A file is damaged on the disk of the peer. Check that disk.");
      }
      return block;
    }
  }
}
