package io.grapevine.files.exchange;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.files.Branch;
import io.grapevine.files.Node;
import io.grapevine.files.wire.BlockAnswer;
import io.grapevine.files.wire.BlockReply;
import io.grapevine.files.wire.BlockRequest;
import io.grapevine.files.wire.PushedBlock;
import io.grapevine.files.wire.TradingPartner;
import io.grapevine.files.wire.WantedBlocks;
import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The response to one request for blocks. It holds only one buffer, the directories on the path to
 * the current block, and the blocks that it pushes.
 */
final class BlockResponse {
  private static final byte[] BYTES_FOLLOW = {0};

  /** A node on the path to the current block, with its index in its parent and its children. */
  private record Level(int number, List<Node> children, Branch branch) {}

  private final BlockRequest request;
  private final AllowedBlocks served;
  private final OutputStream out;
  private final List<Level> way = new ArrayList<>();
  private final Set<ByteString> introduced = new HashSet<>();
  private final byte[] buffer = new byte[PieceOutput.PIECE_MAX];

  BlockResponse(BlockRequest request, AllowedBlocks served, OutputStream out) {
    this.request = request;
    this.served = served;
    this.out = out;
    way.add(new Level(0, served.top(), Branch.TOP));
  }

  void send() throws IOException {
    require(request.getRecord().size() <= BlockServer.RECORD_MAX, "a peer record is too long");
    require(
        request.getWantedList().stream().mapToInt(WantedBlocks::getChildrenCount).sum()
                <= BlockServer.WANTED_MAX
            && request.getWantedCount() <= BlockServer.WANTED_MAX,
        "too many blocks are wanted");
    BlockAnswer.Builder answer = BlockAnswer.newBuilder();
    Map<BlobId, byte[]> pushed = Map.of();
    if (served instanceof AllowedBlocks.AsSource source) {
      answer.setTicket(source.ticket());
      pushed = request.getPush() ? unknownToAsker(source) : pushed;
    }
    for (BlobId block : pushed.keySet()) {
      ByteString digest = ByteString.copyFrom(block.digest().toBytes());
      answer.addPushed(PushedBlock.newBuilder().setDigest(digest).setSize((int) block.size()));
    }
    answer.build().writeDelimitedTo(out);
    for (WantedBlocks wanted : request.getWantedList()) {
      reply(wanted);
    }
    for (Map.Entry<BlobId, byte[]> block : pushed.entrySet()) {
      noteSent(block.getKey());
      out.write(block.getValue());
    }
    if (served instanceof AllowedBlocks.AsSource source) {
      source.ofAsker.flush();
    }
  }

  /**
   * Chooses the blocks to push unasked: the first ones that the asker has never had, in
   * breadth-first order. After a single edit these are the file and its parent directories, so the
   * whole fetch takes one round trip.
   */
  private Map<BlobId, byte[]> unknownToAsker(AllowedBlocks.AsSource source) {
    Map<BlobId, byte[]> chosen = new LinkedHashMap<>();
    long room = BlockServer.PUSHED_BYTES_MAX;
    try {
      Deque<Node> parents = new ArrayDeque<>(source.top());
      while (!parents.isEmpty()) {
        Node parent = parents.remove();
        byte[] bytes = chosen.get(parent.block());
        for (Node child : parent.children(bytes == null ? read(parent.block()) : bytes)) {
          BlobId block = child.block();
          if (chosen.size() == BlockServer.PUSHED_MAX) {
            return chosen;
          }
          if (block.size() <= room && !source.ofAsker.has(block) && !chosen.containsKey(block)) {
            chosen.put(block, read(block));
            room -= block.size();
            parents.addAll(child.isLeaf() ? List.of() : List.of(child));
          }
        }
      }
    } catch (IOException _) {
      // Stop pushing. The asker finds out about a missing or malformed block when it requests it.
    }
    return chosen;
  }

  private void reply(WantedBlocks wanted) throws IOException {
    List<Node> children;
    try {
      children = childrenAt(wanted.getPathList());
    } catch (NoSuchFileException missing) {
      for (int i = 0; i < wanted.getChildrenCount(); i++) {
        BlockReply.newBuilder().setMissing(true).build().writeDelimitedTo(out);
      }
      return;
    }
    for (int number : wanted.getChildrenList()) {
      reply(child(children, number));
    }
  }

  /**
   * Resolves a path to the children of its last node, reusing the prefix shared with the previous
   * path.
   */
  private List<Node> childrenAt(List<Integer> path) throws IOException {
    int depth = 0;
    for (int number : path) {
      Level parent = way.get(depth++);
      if (depth == way.size() || way.get(depth).number() != number) {
        way.subList(depth, way.size()).clear();
        Node node = child(parent.children(), number);
        require(!node.isLeaf(), "a path leads through a file");
        List<Node> children = node.children(read(node.block()));
        way.add(new Level(number, children, parent.branch().down(children)));
      }
    }
    return way.get(depth).children();
  }

  private static Node child(List<Node> children, int number) throws IOException {
    require(number >= 0 && number < children.size(), "a path leads out of the tree");
    return children.get(number);
  }

  private void reply(Node node) throws IOException {
    if (node.isLeaf() && refer(node.block())) {
      return;
    }
    InputStream block;
    try {
      block = open(node.block());
    } catch (NoSuchFileException missing) {
      BlockReply.newBuilder().setMissing(true).build().writeDelimitedTo(out);
      return;
    }
    noteSent(node.block());
    out.write(BYTES_FOLLOW); // An empty, length-prefixed BlockReply.
    for (int count = block.read(buffer); count > 0; count = block.read(buffer)) {
      out.write(buffer, 0, count);
    }
  }

  /** Returns whether the asker was referred to a partner. */
  private boolean refer(BlobId block) throws IOException {
    if (request.getRecord().isEmpty() || !(served instanceof AllowedBlocks.AsSource source)) {
      return false;
    }
    TradingPartner holder = source.holder(block, request.getRecord());
    if (holder == null) {
      return false;
    }
    noteSent(block);
    boolean isNew = introduced.add(holder.getPeer());
    BlockReply.newBuilder()
        .setPartner(isNew ? holder : holder.toBuilder().clearRecord().build())
        .build()
        .writeDelimitedTo(out);
    return true;
  }

  private void noteSent(BlobId block) {
    if (served instanceof AllowedBlocks.AsSource source) {
      source.ofAsker.add(block.digest());
    }
  }

  private byte[] read(BlobId block) throws IOException {
    return open(block).readAllBytes();
  }

  private InputStream open(BlobId block) throws IOException {
    try {
      return served.open(block);
    } catch (NoSuchFileException missing) {
      out.flush();
      served.recover(block);
      return served.open(block);
    }
  }
}
