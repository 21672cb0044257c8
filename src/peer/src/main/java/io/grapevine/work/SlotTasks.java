package io.grapevine.work;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The tasks that {@code grapevine work} has loaded into slot processes before it starts its peer.
 *
 * @param heldGpus the share of each GPU that the slots hold, by the GPU's id
 * @param deployments is told, once the peer knows its network, which deployment each requester
 *     belongs to. The requesters of one deployment have the same clients
 */
public record SlotTasks(
    List<WorkHandler> handlers,
    Map<String, Double> heldGpus,
    Consumer<Function<PeerId, String>> deployments) {
  public static final SlotTasks NONE = new SlotTasks(List.of(), Map.of(), _ -> {});
}
