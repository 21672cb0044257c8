package io.grapevine.run.receive;

import io.grapevine.coordination.JobFiles;
import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.merge.SweepMerge;
import io.grapevine.run.result.RunResult;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;

/**
 * Reads the trees of results from the block store. The peer has fetched them before their job
 * ended. If it has evicted a block since, or found one damaged, the worker may still have it.
 */
final class ResultTrees {
  private final RunJobs jobs;

  /** The trees that were asked for, each with the peer id of its worker. */
  private final Map<BlobId, String> wanted = new ConcurrentHashMap<>();

  ResultTrees(RunJobs jobs) {
    this.jobs = jobs;
  }

  /** Makes a tree and its files readable. Returns false if no machine has them any more. */
  boolean fetch(BlobId tree, String worker) throws IOException {
    try {
      if (!jobs.store().hasTree(tree)) {
        fetchMissing(tree, worker);
      }
      wanted.put(tree, worker);
      return true;
    } catch (NoSuchFileException gone) {
      return false;
    }
  }

  private void fetchMissing(BlobId tree, String worker) throws IOException {
    List<PeerId> sources = new ArrayList<>(List.of(jobs.machines().names().self()));
    PeerId.ofText(worker).ifPresent(sources::add);
    Object owner = new Object();
    try {
      jobs.files().fetch(owner, tree, sources, JobFiles.Listener.NONE);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    } finally {
      // The blocks stay for an hour without a pin.
      jobs.files().release(owner);
    }
  }

  /** The tree of a result; empty if no machine has it any more. */
  Optional<Tree> read(RunResult result) throws IOException {
    if (result.outputs() == null) {
      return Optional.of(Tree.EMPTY);
    }
    BlobId id = BlobId.parse(result.outputs());
    return fetch(id, result.peerId()) ? Optional.of(Tree.read(blocks(), id)) : Optional.empty();
  }

  /** The blocks of the trees that were fetched. */
  Blocks blocks() {
    return jobs.store()
        .repairedBy(
            () -> {
              for (Map.Entry<BlobId, String> tree : wanted.entrySet()) {
                if (!jobs.store().hasTree(tree.getKey())) {
                  fetchMissing(tree.getKey(), tree.getValue());
                }
              }
            });
  }

  /**
   * These trees as the merge of a sweep needs them.
   *
   * @param workerOf gives the peer id of the machine that has run an item
   * @param onLost gets each item whose result no machine has any more
   */
  SweepMerge.Contents contents(IntFunction<String> workerOf, IntConsumer onLost) {
    return new SweepMerge.Contents() {
      @Override
      public boolean fetch(int item, String result) throws IOException {
        boolean isFetched = ResultTrees.this.fetch(BlobId.parse(result), workerOf.apply(item));
        if (!isFetched) {
          onLost.accept(item);
        }
        return isFetched;
      }

      @Override
      public Blocks blocks(List<BlobId> files) {
        return ResultTrees.this.blocks();
      }
    };
  }

  /** Forgets what was fetched, so that a long sweep does not collect all its trees. */
  void forget() {
    wanted.clear();
  }
}
