package io.grapevine.coordination.directory;

import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Requirements;
import java.util.List;

/** The work types whose descriptions and schemas this peer has. */
public interface WorkCatalog {
  /** All work types, in the order of their names. */
  List<WorkTypeDescription> all();

  /** Checks a payload against the schema of its type. An unknown type accepts any payload. */
  List<PayloadError> check(WorkType type, Content payload);

  /** The requirements for a worker that follow from a payload. */
  default Requirements requirements(WorkType type, Content payload) {
    return Requirements.NONE;
  }

  /**
   * Whether the requester has to read the payloads of a type, for their requirements or secrets.
   */
  default boolean inspectsPayloads(WorkType type) {
    return false;
  }

  /** Masks the secrets in a payload or a batch. Returns the same object if it has none. */
  default Content withoutSecrets(WorkType type, Content payload) {
    return payload;
  }

  /** The group of a batch's item, of which only a few run at once; empty if it has none. */
  default String group(WorkType type, Content item) {
    return "";
  }

  /** The options that this peer's own handler of a type declares as the defaults of its jobs. */
  default JobOptions defaults(WorkType type) {
    return JobOptions.DEFAULTS;
  }

  /**
   * Whether the concurrency of a type's handler is a mere ceiling, which says nothing of the
   * machine.
   */
  default boolean hasNominalConcurrency(WorkType type) {
    return false;
  }
}
