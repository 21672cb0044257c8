package io.grapevine.llm.api;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobReader;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.llm.api.UsageStore.Use;
import io.grapevine.llm.worker.InferenceHandler;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.security.core.Authentication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Records, limits and shows the tokens that the clients of this peer use, by day in UTC. */
@RestController
final class UsageController {
  private static final String PATH = "/api/v1/usage";

  private final CoordinationService service;
  private final JobReader jobStore;
  private final PeerNames names;
  private final ModelDirectory models;
  private final UsageStore store;
  private final Access access;
  private final UsageMeters meters;

  record UsageView(List<Item> items, @Nullable Long tokensPerDay) {}

  record Item(String key, String model, String machine, long requests, long input, long output) {
    static Item of(Use it) {
      return new Item(
          it.client(), it.model(), it.machine(), it.requests(), it.input(), it.output());
    }
  }

  UsageController(
      CoordinationService service,
      JobReader jobStore,
      PeerNames names,
      ModelDirectory models,
      UsageStore store,
      Access access,
      UsageMeters meters) {
    this.service = service;
    this.jobStore = jobStore;
    this.names = names;
    this.models = models;
    this.store = store;
    this.access = access;
    this.meters = meters;

    var _ = service.watchAll(this::changed);
  }

  /** An administrator sees all keys, and another client its own. */
  @GetMapping(path = PATH, produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(Right.READ)
  UsageView usage(
      @RequestParam(defaultValue = "1") @Min(1) @Max(UsageStore.DAYS_KEPT) int days,
      Authentication caller,
      ApiClient client) {
    LocalDate from = today().minusDays(days - 1L);
    List<Use> uses = store.since(from, Right.ADMIN.isGrantedTo(caller) ? null : client.name());
    return new UsageView(uses.stream().map(Item::of).toList(), access.tokensPerDay(client.name()));
  }

  /** Throws a {@link ProblemException} if the client has used up its tokens of today. */
  void requireTokens(String client) {
    Long limit = access.tokensPerDay(client);
    LocalDate today = today();
    if (limit != null
        && store.since(today, client).stream().mapToLong(use -> use.input() + use.output()).sum()
            >= limit) {
      throw ProblemException.temporary(
          ProblemType.QUOTA_EXCEEDED,
          "The key %s has used its %s tokens of today. Retry after 00:00 UTC."
              .formatted(client, limit),
          Duration.between(
              Instant.now(), today.plusDays(1).atStartOfDay(ZoneOffset.UTC).toInstant()));
    }
  }

  /** Records what the latest worker of a job has answered to this payload. */
  void record(Job job, Content payload, TokenCount answer) {
    boolean isWhole = job.status() == JobStatus.SUCCEEDED;
    // Clients choose the spelling of a model, and without keys their own names.
    String client = access.isOpen() ? Access.EVERYONE : String.valueOf(job.spec().client());
    String model =
        InferenceHandler.modelOf(job.spec().options().requirements())
            .flatMap(models::find)
            .map(entry -> entry.model().name())
            .orElse("other");
    long input = answer.input(payload.size(), isWhole);
    String machine = names.label(requireNonNull(job.worker()));
    Use use = new Use(client, model, machine, 1, input, answer.output(isWhole));
    store.add(today(), use);
    meters.used(use);
  }

  private void changed(JobEvent event) {
    if (event instanceof JobEvent.Concluded end
        && end.outcome().type().equals(InferenceHandler.TYPE)
        && end.outcome().worker() != null) {
      Thread.startVirtualThread(() -> jobStore.find(end.job()).ifPresent(this::recordStored));
    }
  }

  /** The output of a live job is counted while it passes. */
  private void recordStored(Job job) {
    if (!job.spec().isLive() && !job.isParent()) {
      Optional<Content> result = jobStore.result(job.id());
      if (result.isPresent()) {
        TokenCount answer = new TokenCount();
        answer.add(result.get().bytes());
        service.payload(job.id()).ifPresent(payload -> record(job, payload, answer));
      }
    }
  }

  private static LocalDate today() {
    return LocalDate.now(ZoneOffset.UTC);
  }
}
