package io.grapevine.rest.network;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.OutcomePage;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.ledger.WorkRole;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.OutcomeView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.Views;
import io.grapevine.rest.model.WorkTotalView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Serves this peer's ledger, which holds the job outcomes of all requesters. */
@RestController
final class OutcomeController {
  private final OutcomeLedger ledger;
  private final PeerNames names;

  OutcomeController(OutcomeLedger ledger, PeerNames names) {
    this.ledger = ledger;
    this.names = names;
  }

  @GetMapping(path = "/api/v1/outcomes", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  PageView<OutcomeView> list(
      @RequestParam @Nullable String status,
      @RequestParam @Nullable String requester,
      @RequestParam @Nullable String worker,
      @RequestParam @Nullable WorkType type,
      @RequestParam @Nullable Instant since,
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(Parameters.MAX_LIMIT)
          int limit,
      @RequestParam @Min(1) @Nullable Long cursor) {
    OutcomePage page =
        ledger.page(
            new OutcomeQuery(
                cursor == null ? Long.MAX_VALUE : cursor,
                limit,
                status == null ? null : finalStatus(status),
                Parameters.peer("requester", requester, names),
                Parameters.peer("worker", worker, names),
                type,
                since));
    return new PageView<>(
        page.outcomes().stream().map(entry -> OutcomeView.of(entry, names)).toList(),
        Views.text(page.next()));
  }

  @GetMapping(
      path = "/api/v1/outcomes/envelopes/{number}",
      produces = MediaType.APPLICATION_OCTET_STREAM_VALUE)
  @Requires(AccessLevel.READ)
  byte[] envelope(@PathVariable @Min(1) long number) {
    Bytes envelope = ledger.envelopes(number, 1, Integer.MAX_VALUE).get(number);
    if (envelope == null) {
      throw ProblemException.of(
          ProblemType.NOT_FOUND,
          "This peer has no such envelope. Use a number from its own list of outcomes.");
    }
    return envelope.array();
  }

  @GetMapping(path = "/api/v1/outcomes/totals", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  PageView<WorkTotalView> totals(
      @RequestParam @Nullable String by,
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(Parameters.MAX_LIMIT)
          int limit) {
    List<WorkTotalView> items =
        ledger.totals(role(by)).stream()
            .limit(limit)
            .map(total -> WorkTotalView.of(total, names))
            .toList();
    return new PageView<>(items, null);
  }

  private static JobStatus finalStatus(String text) {
    List<JobStatus> all = Stream.of(JobStatus.values()).filter(JobStatus::isFinal).toList();
    return all.stream()
        .filter(status -> status.name().equals(text))
        .findFirst()
        .orElseThrow(() -> Parameters.invalidParameter("status", "must be one of " + all));
  }

  private static WorkRole role(@Nullable String text) {
    return switch (text) {
      case "worker" -> WorkRole.WORKER;
      case "requester" -> WorkRole.REQUESTER;
      case null, default -> throw Parameters.invalidParameter("by", "must be worker or requester");
    };
  }
}
