package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Requirements;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All handlers of this peer by work type, with compiled schemas. An invalid handler fails the
 * peer's startup, rather than a client's request later. Immutable.
 */
public final class HandlerCatalog implements WorkCatalog {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerCatalog.class);

  /**
   * Payloads of at least this size are validated on a separate pool. Smaller ones take less than 1
   * ms.
   */
  static final int LARGE_PAYLOAD = 16 << 10;

  /**
   * Validates at most one large payload per processor at a time, because each needs a lot of
   * memory.
   */
  private static final Executor CHECKS = HandlerThreads.perProcessor("grapevine-check");

  private final SortedMap<WorkType, Entry> entries = new TreeMap<>();

  /**
   * @throws IllegalArgumentException if two handlers have the same work type, a schema does not
   *     compile, an example does not satisfy its schema, or a concurrency is negative
   */
  public HandlerCatalog(Collection<? extends WorkHandler> handlers) {
    for (WorkHandler handler : handlers) {
      entries.merge(handler.type(), Entry.of(handler), HandlerCatalog::chooseAmong);
    }
  }

  private static Entry chooseAmong(Entry first, Entry second) {
    if (first.handler.isOfferedByDefault() == second.handler.isOfferedByDefault()) {
      throw new IllegalArgumentException(
          "two handlers are registered for the work type %s: %s and %s"
              .formatted(first.handler.type(), first.handler, second.handler));
    }
    return first.handler.isOfferedByDefault() ? first : second;
  }

  @Override
  public List<WorkTypeDescription> all() {
    return entries.values().stream().map(Entry::description).toList();
  }

  @Override
  public List<PayloadError> check(WorkType type, Content payload) {
    Entry entry = entries.get(type);
    if (inspectsPayloads(type) && !payload.files().isEmpty()) {
      return List.of(new PayloadError("", "must be JSON without files"));
    }
    if (entry == null || (!entry.handler.enforcesSchema() && !payload.files().isEmpty())) {
      return List.of();
    }
    try {
      return checkConverted(type, entry, entry.texts.convert(payload));
    } catch (TextPayloads.MismatchException mismatch) {
      return List.of(mismatch.error());
    }
  }

  /**
   * Converts a row, a line or a text file to what the handler expects, as {@link TextPayloads}
   * describes.
   *
   * @throws WorkFailedException if the text does not match the schema
   */
  Content converted(WorkType type, Content payload) {
    Entry entry = entries.get(type);
    try {
      return entry == null ? payload : entry.texts.convert(payload);
    } catch (TextPayloads.MismatchException mismatch) {
      throw WorkFailedException.badInput(
          "the payload does not satisfy the schema of %s: %s"
              .formatted(type, JsonSchema.describe(List.of(mismatch.error()))));
    }
  }

  private List<PayloadError> checkConverted(WorkType type, Entry entry, Content payload) {
    if ((payload.isJson() && !payload.files().isLone())
        ? !entry.handler.enforcesSchema()
        : entry.takesRawPayloads()) {
      return List.of();
    }
    // An off-heap payload bypasses the pool, because its validation is limited by the heap budget.
    List<PayloadError> errors =
        payload.bytes().heapSize() < LARGE_PAYLOAD
            ? entry.schema.check(payload)
            : CompletableFuture.supplyAsync(() -> entry.schema.check(payload), CHECKS).join();
    return errors.isEmpty() && hasSecrets(type)
        ? SecretMembers.placeholders(payload, secrets(type))
        : errors;
  }

  @Override
  public Requirements requirements(WorkType type, Content payload) {
    return handler(type, PayloadInspector.class)
        .map(handler -> handler.requirements(converted(type, payload)))
        .orElse(Requirements.NONE);
  }

  @Override
  public Content withoutSecrets(WorkType type, Content payload) {
    return hasSecrets(type) ? SecretMembers.hidden(payload, secrets(type)) : payload;
  }

  private boolean hasSecrets(WorkType type) {
    return !secrets(type).isEmpty();
  }

  @Override
  public boolean inspectsPayloads(WorkType type) {
    return handler(type, PayloadInspector.class).isPresent();
  }

  private Set<String> secrets(WorkType type) {
    return handler(type, PayloadInspector.class).map(PayloadInspector::secrets).orElse(Set.of());
  }

  @Override
  public JobOptions defaults(WorkType type) {
    return handler(type).map(WorkHandler::options).orElse(DeclaredOptions.NONE).defaults();
  }

  @Override
  public boolean hasNominalConcurrency(WorkType type) {
    return handler(type).filter(WorkHandler::hasNominalConcurrency).isPresent();
  }

  @Override
  public String group(WorkType type, Content item) {
    try {
      return handler(type, PayloadInspector.class)
          .map(handler -> handler.group(converted(type, item)))
          .orElse("");
    } catch (RuntimeException | LinkageError defect) {
      // Leave the item ungrouped. It still has to run, or its batch would never end.
      LOG.debug("The handler of {} failed to determine the group of an item", type, defect);
      return "";
    }
  }

  /** The concurrency that each handler declares. */
  public SortedMap<WorkType, Integer> concurrency() {
    SortedMap<WorkType, Integer> concurrency = new TreeMap<>();
    entries.forEach((type, entry) -> concurrency.put(type, entry.handler.concurrency()));
    return Collections.unmodifiableSortedMap(concurrency);
  }

  /** The handler of a work type; empty if this peer has none. */
  public Optional<WorkHandler> handler(WorkType type) {
    return Optional.ofNullable(entries.get(type)).map(Entry::handler);
  }

  /** The handler of a work type, if it implements this optional interface. */
  <T extends WorkHandler> Optional<T> handler(WorkType type, Class<T> optional) {
    return handler(type).filter(optional::isInstance).map(optional::cast);
  }

  private record Entry(
      WorkHandler handler, WorkTypeDescription description, JsonSchema schema, TextPayloads texts) {
    /** Whether non-JSON payloads are accepted, which is the case if this peer never parses them. */
    boolean takesRawPayloads() {
      return !(handler instanceof PayloadInspector)
          && (!handler.enforcesSchema()
              || Set.of("{}", "true").contains(description.payloadSchema().strip()));
    }

    static Entry of(WorkHandler handler) {
      WorkType type = handler.type();
      if (handler.concurrency() < 0) {
        throw new IllegalArgumentException("the work type " + type + " has a negative concurrency");
      }
      JsonSchema schema = compile(handler);
      String example = handler.example();
      List<PayloadError> errors =
          example == null
              ? List.of()
              : schema.check(Content.of(Content.JSON, example.getBytes(UTF_8)));
      if (!errors.isEmpty()) {
        throw new IllegalArgumentException(
            "the example of the work type %s does not satisfy its schema: %s"
                .formatted(type, JsonSchema.describe(errors)));
      }
      return new Entry(
          handler,
          new WorkTypeDescription(
              type,
              handler.description(),
              handler.payloadSchema(),
              handler.resultSchema(),
              example),
          schema,
          new TextPayloads(handler.payloadSchema()));
    }

    private static JsonSchema compile(WorkHandler handler) {
      WorkType type = handler.type();
      try {
        return JsonSchema.compile(handler.payloadSchema());
      } catch (IllegalArgumentException broken) {
        if (!handler.enforcesSchema()) {
          // The schema is documentation only, and may use syntax that the validator rejects, such
          // as a Python regex.
          LOG.warn(
              "The payload schema of {} may not be shown correctly: {}", type, broken.getMessage());
          return JsonSchema.compile("true");
        }
        throw new IllegalArgumentException(
            "the payload schema of the work type " + type + " is unusable: " + broken.getMessage(),
            broken);
      }
    }
  }
}
