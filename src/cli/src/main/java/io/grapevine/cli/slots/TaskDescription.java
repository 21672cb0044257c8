package io.grapevine.cli.slots;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.data.DurationText;
import io.grapevine.work.DeclaredOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A task, as a slot describes it.
 *
 * @param concurrency the number of slots that it asks for; 0 if it leaves that to the worker
 * @param maxBatchSize the most jobs in one call; 0 if it takes no lists
 * @param gpus what each of its slots needs, which may be a fraction
 * @param defaults the options that also hold for jobs which are submitted by name, as in the REST
 *     API
 */
record TaskDescription(
    String name,
    String description,
    String payloadSchema,
    String resultSchema,
    int concurrency,
    int jobsPerSlot,
    int maxBatchSize,
    double gpus,
    boolean keepSlot,
    JsonNode defaults,
    List<String> otherOptions) {

  /** Whether the task has a pool of its own, as opposed to the slots that all others share. */
  boolean hasOwnSlots() {
    return concurrency > 0 || jobsPerSlot > 1 || maxBatchSize > 0 || gpus > 0;
  }

  /** How many jobs the worker takes for each slot. One full call waits while another runs. */
  int jobsForEachSlot() {
    return Math.max(jobsPerSlot, 2 * maxBatchSize);
  }

  /**
   * Returns what a reload must not change. That leaves out the defaults of parameters, since they
   * may be computed at the import.
   */
  List<Object> contract() {
    JsonNode schema = JsonMapper.shared().readTree(payloadSchema);
    removeProse(schema);
    return List.of(concurrency, jobsPerSlot, maxBatchSize, gpus, defaults, otherOptions, schema);
  }

  private static void removeProse(JsonNode schema) {
    if (schema instanceof ObjectNode object) {
      object.remove(List.of("default", "description"));
    }
    schema.valueStream().forEach(TaskDescription::removeProse);
  }

  DeclaredOptions declared() throws IOException {
    try {
      JobOptionsBuilder options = JobOptions.builder();
      defaults
          .optional("delivery")
          .ifPresent(it -> options.delivery(Delivery.valueOf(it.asString())));
      defaults.optional("maxAttempts").ifPresent(it -> options.maxAttempts(it.asInt()));
      defaults.optional("attemptTimeout").ifPresent(it -> options.attemptTimeout(duration(it)));
      defaults
          .optional("backoff")
          .ifPresent(
              it ->
                  options.backoff(
                      BackoffPolicy.of(
                          duration(it.path("initial")),
                          it.hasNonNull("max") ? duration(it.get("max")) : null)));
      return new DeclaredOptions(options.build(), otherOptions);
    } catch (RuntimeException wrong) {
      throw new IOException(
          "The task %s has an invalid option among %s: %s. Write durations as 30s or 2h."
              .formatted(name, defaults, wrong.getMessage()),
          wrong);
    }
  }

  private static Duration duration(JsonNode text) {
    return DurationText.parse(text.asString());
  }
}
