package io.grapevine.run.worker;

import io.grapevine.job.batch.BatchPlan;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.json.JsonMapper;

/** The plan of a batch of commands. */
final class SweepPlan implements BatchPlan {
  /** The member {@code keep} with a path. Within a JSON string, its quotes would be escaped. */
  private static final Pattern KEEP = Pattern.compile("\"keep\"\\s*+:\\s*+\\[\\s*+\"");

  /** A worker names a checkpoint by the share, so an item that has checkpoints needs its own. */
  @Override
  public boolean isAlone(String item) {
    return item.contains("\"keep\"") && KEEP.matcher(item).find();
  }

  @Override
  public Optional<PeerId> worker(String item) {
    return item.contains("\"onlyOn\"")
        ? JsonMapper.shared().readTree(item).path("onlyOn").stringValueOpt().flatMap(PeerId::ofText)
        : Optional.empty();
  }
}
