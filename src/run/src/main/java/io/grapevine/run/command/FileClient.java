package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.files.Blocks;
import io.grapevine.files.Node;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Reads trees from the peer. Each call can be repeated, and continues where it broke. {@link
 * Upload} is the other direction.
 */
final class FileClient {
  static final String BLOCKS = "/api/v1/blocks";
  private static final Map<String, String> TEXT = Map.of("Content-Type", "text/plain");

  /** Blocks in one call. Together they have the size of one block at most. */
  private static final int GROUP_MAX = 1000;

  /** Nodes in one question for missing blocks. */
  private static final int ASKED_MAX = 2000;

  /** The most bytes of directories that {@link #prefetch} keeps. */
  private static final int PREFETCHED_MAX = BlobId.BLOCK_SIZE;

  private final PeerClient peer;

  /** The trees that the peer has confirmed, each with the peers that may have it. */
  private final Map<BlobId, List<String>> fetched = new ConcurrentHashMap<>();

  private final Map<Digest, byte[]> directories = new ConcurrentHashMap<>();

  FileClient(PeerClient peer) {
    this.peer = peer;
  }

  /**
   * Waits until the peer has a tree with all its files. If a later read finds that the peer has
   * dropped a damaged block, the tree is fetched again.
   *
   * @param from ids or names of the peers that may have it
   * @param progress is told every few seconds what has reached the peer
   */
  void fetch(BlobId tree, List<String> from, TransferProgress progress) throws IOException {
    if (!fetched.containsKey(tree)) {
      awaitFetch(tree, from, progress);
      fetched.put(tree, from);
    }
  }

  private void awaitFetch(BlobId tree, List<String> from, TransferProgress progress)
      throws IOException {
    String query = String.join("&from=", from.stream().map(PeerClient::encode).toList());
    for (long total = 0, present = 0; ; ) {
      JsonNode state =
          peer.call("POST", "/api/v1/trees/" + tree + "/fetch?from=" + query, Map.of());
      if (state.path("complete").asBoolean(false)) {
        return;
      }
      progress.expect(state.path("totalBytes").asLong(0) - total);
      progress.advance(state.path("presentBytes").asLong(0) - present);
      total = state.path("totalBytes").asLong(0);
      present = state.path("presentBytes").asLong(0);
    }
  }

  /**
   * Lets {@link #fetch} and {@link #tree} answer for many trees without a call of their own. It
   * asks once which of them the peer has, and reads their directories with one call for each level.
   *
   * @param trees each with the peers that may have it
   */
  void prefetch(Map<BlobId, List<String>> trees) throws IOException {
    Set<Node> level = new LinkedHashSet<>(trees.keySet().stream().map(Node::tree).toList());
    missing(peer, List.copyOf(level)).forEach(level::remove);
    trees.forEach(
        (tree, from) -> {
          if (level.contains(Node.tree(tree))) {
            fetched.put(tree, from);
          }
        });
    long room = PREFETCHED_MAX;
    for (Collection<Node> nodes = level; !nodes.isEmpty(); ) {
      List<Node> wanted = new ArrayList<>();
      for (Node node : nodes) {
        if (node.block().size() <= room && wanted.size() < ASKED_MAX) {
          room -= node.block().size();
          wanted.add(node);
        }
      }
      nodes = readDirectories(wanted);
    }
  }

  /** Returns the directories below these that were not read yet. */
  private Set<Node> readDirectories(List<Node> nodes) throws IOException {
    Set<Node> below = new LinkedHashSet<>();
    if (!nodes.isEmpty()) {
      directories.putAll(receive(nodes.stream().map(Node::block).toList()));
    }
    for (Node node : nodes) {
      for (Node child : node.children(this::directory)) {
        if (!child.isBlob() && !directories.containsKey(child.block().digest())) {
          below.add(child);
        }
      }
    }
    return below;
  }

  private byte[] directory(Digest digest) throws NoSuchFileException {
    byte[] block = directories.get(digest);
    if (block == null) {
      throw new NoSuchFileException(digest.hex());
    }
    return block;
  }

  /** Forgets what was fetched. The peer may drop a tree an hour after the last question for it. */
  void forget() {
    fetched.clear();
    directories.clear();
  }

  /** Reads a tree that the peer has. */
  Tree tree(BlobId id) throws IOException {
    try {
      return Tree.read(this::directory, id);
    } catch (NoSuchFileException notPrefetched) {
      return Tree.read(new Download(List.of(Node.tree(id)), false, TransferProgress.NONE), id);
    }
  }

  /** The blocks of a tree's files, which the peer has. They come fastest in the tree's order. */
  Blocks blocks(Tree tree) {
    return blocks(tree, TransferProgress.NONE);
  }

  /** The blocks of files that the peer has. They come fastest in this order. */
  Blocks blocks(List<BlobId> files) {
    return new Download(files.stream().map(Node::blob).toList(), true, TransferProgress.NONE);
  }

  /** Like {@link #blocks(Tree)}, and tells the bytes that are read. */
  Blocks blocks(Tree tree, TransferProgress progress) {
    progress.expect(tree.size());
    return new Download(tree.blobs().stream().map(Node::blob).toList(), true, progress);
  }

  /** The nodes of which the peer lacks a block, their own or one below. */
  static List<Node> missing(PeerClient peer, List<Node> nodes) throws IOException {
    List<Node> missing = new ArrayList<>();
    for (int from = 0; from < nodes.size(); from += ASKED_MAX) {
      List<Node> asked = nodes.subList(from, Math.min(nodes.size(), from + ASKED_MAX));
      try (InputStream answer = post(peer, "/missing", asked)) {
        String lines = new String(answer.readAllBytes(), US_ASCII);
        Set<String> named = new HashSet<>(List.of(lines.split("\n")));
        for (Node node : asked) {
          if (named.contains(node.toString())) {
            missing.add(node);
          }
        }
      }
    }
    return missing;
  }

  /** Posts the texts of ids or nodes, one on each line. */
  private static InputStream post(PeerClient peer, String path, Collection<?> names)
      throws IOException {
    StringBuilder lines = new StringBuilder();
    for (Object name : names) {
      lines.append(name).append('\n');
    }
    return peer.open(
        "POST", BLOCKS + path, TEXT, out -> out.write(lines.toString().getBytes(US_ASCII)));
  }

  /** Neighbouring blocks that come in one call. */
  private static final class Group {
    final List<BlobId> blocks = new ArrayList<>();
    long bytes;
    @Nullable Group next;

    /** Null unless the blocks are on the heap or on their way. */
    @Nullable FutureTask<Map<Digest, byte[]>> loading;
  }

  private record Planned(Node node, Group group) {}

  /**
   * Reads a block together with its neighbours, and the next group ahead of time, so that the peer
   * reads while the caller writes. It checks each block, and learns from it the blocks below. It
   * has a few groups on the heap, and is safe for use by many threads.
   */
  private final class Download implements Blocks {
    private static final int LOADED_MAX = 6;

    private final boolean wantsFiles;
    private final TransferProgress progress;

    // Both guarded by this.
    private final Map<Digest, Planned> planned = new HashMap<>();
    private final Deque<Group> loaded = new ArrayDeque<>();

    Download(List<Node> roots, boolean wantsFiles, TransferProgress progress) {
      this.wantsFiles = wantsFiles;
      this.progress = progress;
      plan(roots);
    }

    private synchronized void plan(List<Node> nodes) {
      Group group = new Group();
      for (Node node : nodes) {
        Digest digest = node.block().digest();
        Planned known = planned.get(digest);
        if (known != null && known.node.isLeaf() && !node.isLeaf()) {
          // A file has the same bytes as an index.
          planned.put(digest, new Planned(node, known.group));
        } else if (known == null && (wantsFiles || !node.isBlob())) {
          long size = node.block().size();
          if (group.blocks.size() == GROUP_MAX || group.bytes + size > BlobId.BLOCK_SIZE) {
            group.next = new Group();
            group = group.next;
          }
          group.blocks.add(node.block());
          group.bytes += size;
          planned.put(digest, new Planned(node, group));
        }
      }
    }

    @Override
    public byte[] read(Digest digest) throws IOException {
      Planned place;
      FutureTask<Map<Digest, byte[]>> loading;
      synchronized (this) {
        place = planned.get(digest);
        if (place == null) {
          throw new NoSuchFileException(digest.hex());
        }
        loading = load(place.group);
        if (place.group.next != null && place.group.next.loading == null) {
          Thread.ofPlatform().daemon().name("grapevine-download").start(load(place.group.next));
        }
      }
      byte[] block = await(loading, place.group).getOrDefault(digest, new byte[0]);
      if (place.node.isLeaf()) {
        progress.advance(block.length);
      } else {
        plan(place.node.children(block));
      }
      return block;
    }

    /** Makes a group the one that was used last. The task still has to be run. */
    private FutureTask<Map<Digest, byte[]>> load(Group group) {
      loaded.remove(group);
      loaded.addLast(group);
      if (loaded.size() > LOADED_MAX) {
        loaded.removeFirst().loading = null;
      }
      if (group.loading == null) {
        group.loading = new FutureTask<>(() -> receive(group.blocks));
      }
      return group.loading;
    }

    private Map<Digest, byte[]> await(FutureTask<Map<Digest, byte[]>> loading, Group group)
        throws IOException {
      try {
        loading.run();
        return loading.get();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("The download was interrupted.");
      } catch (ExecutionException failed) {
        synchronized (this) {
          group.loading = null;
        }
        throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
      }
    }
  }

  private Map<Digest, byte[]> receive(List<BlobId> ids) throws IOException {
    Map<Digest, byte[]> blocks = new HashMap<>();
    try (InputStream in = open(ids)) {
      for (BlobId id : ids) {
        byte[] block = new byte[(int) id.size()];
        if (in.readNBytes(block, 0, block.length) < block.length) {
          throw new PeerException(PeerException.NO_ANSWER, "The transfer broke. Look at its log.");
        }
        if (!Digest.of(block).equals(id.digest())) {
          throw new CommandException("A file is damaged on the disk of the peer. Check that disk.");
        }
        blocks.put(id.digest(), block);
      }
    }
    return blocks;
  }

  private InputStream open(List<BlobId> blocks) throws IOException {
    try {
      return post(peer, "/read", blocks);
    } catch (PeerException refused) {
      if (refused.status() != 404) {
        throw refused;
      }
      for (Map.Entry<BlobId, List<String>> tree : fetched.entrySet()) {
        awaitFetch(tree.getKey(), tree.getValue(), TransferProgress.NONE);
      }
      return post(peer, "/read", blocks);
    }
  }
}
