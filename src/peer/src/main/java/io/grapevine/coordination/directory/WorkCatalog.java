package io.grapevine.coordination.directory;

import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Requirements;
import java.util.List;

/** The descriptions and schemas of the work types known to this peer. */
public interface WorkCatalog {
  /** All work types, sorted by name. */
  List<WorkTypeDescription> all();

  /** Checks a payload against the schema of its type. An unknown type accepts any payload. */
  List<PayloadError> check(WorkType type, Content payload);

  /** Derives the worker requirements that a payload implies. */
  default Requirements requirements(WorkType type, Content payload) {
    return Requirements.NONE;
  }

  /**
   * Whether the requester must parse payloads of this type to derive requirements or mask secrets.
   */
  default boolean inspectsPayloads(WorkType type) {
    return false;
  }

  /** Masks the secrets in a payload or a batch. Returns the same object if it has none. */
  default Content withoutSecrets(WorkType type, Content payload) {
    return payload;
  }

  /**
   * Returns a batch item's group, or an empty string if it has none. Only a few items of the same
   * group run concurrently.
   */
  default String group(WorkType type, Content item) {
    return "";
  }

  /** The default job options declared by this peer's handler for the type. */
  default JobOptions defaults(WorkType type) {
    return JobOptions.DEFAULTS;
  }

  /**
   * Whether the handler's concurrency is only an upper bound that does not reflect the machine's
   * capacity.
   */
  default boolean hasNominalConcurrency(WorkType type) {
    return false;
  }
}
