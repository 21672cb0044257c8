package io.grapevine.work;

import java.util.List;
import java.util.Map;

/**
 * The tasks that {@code grapevine work} has loaded into slot processes before it starts its peer.
 *
 * @param heldGpus the share of each GPU that the slots hold, by the GPU's id
 */
public record SlotTasks(List<WorkHandler> handlers, Map<String, Double> heldGpus) {
  public static final SlotTasks NONE = new SlotTasks(List.of(), Map.of());
}
