package io.grapevine.coordination;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Requirements;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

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

  /** The default attempt timeout of a type; empty if it has none of its own. */
  default Optional<Duration> attemptTimeout(WorkType type) {
    return Optional.empty();
  }

  /** The group of a batch's item, of which only a few run at once; empty if it has none. */
  default String group(WorkType type, Content item) {
    return "";
  }
}
