package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.JobStatus;
import io.grapevine.ledger.LedgerVerification;
import io.grapevine.ledger.OutcomePage;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.ledger.OutcomeRecords;
import io.grapevine.ledger.WorkRole;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.OutcomeView;
import io.grapevine.rest.model.Page;
import io.grapevine.rest.model.VerificationView;
import io.grapevine.rest.model.Views;
import io.grapevine.rest.model.WorkTotalView;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The outcomes in the ledger of this peer, of the jobs of all requesters. */
@RestController
final class OutcomeController {
  private final CoordinationService service;
  private final LongComputation verifier = new LongComputation();

  OutcomeController(CoordinationService service) {
    this.service = service;
  }

  @GetMapping(path = "/api/v1/outcomes", produces = MediaType.APPLICATION_JSON_VALUE)
  Page.Outcomes list(
      @RequestParam @Nullable String status,
      @RequestParam @Nullable String requester,
      @RequestParam @Nullable String worker,
      @RequestParam @Nullable String type,
      @RequestParam @Nullable String since,
      @RequestParam @Nullable String limit,
      @RequestParam @Nullable String cursor) {
    OutcomePage page =
        service
            .ledger()
            .page(
                new OutcomeQuery(
                    Parameters.number("cursor", cursor, Long.MAX_VALUE, Long.MAX_VALUE),
                    Parameters.limit(limit),
                    Parameters.status(status, JobStatus::isFinal),
                    Parameters.peer("requester", requester, service.names()),
                    Parameters.peer("worker", worker, service.names()),
                    Parameters.workType(type),
                    Parameters.instant("since", since)));
    return new Page.Outcomes(
        page.outcomes().stream().map(entry -> OutcomeView.of(entry, service.names())).toList(),
        Views.text(page.next()));
  }

  @GetMapping(path = "/api/v1/outcomes/verification", produces = MediaType.APPLICATION_JSON_VALUE)
  VerificationView verify(
      @RequestParam @Nullable String from, @RequestParam @Nullable String limit) {
    OutcomeRecords ledger = service.ledger();
    long first = Parameters.number("from", from, 1, Long.MAX_VALUE);
    int most = (int) Parameters.number("limit", limit, 1_000, LedgerVerification.ENTRIES_MAX);
    return VerificationView.of(verifier.run(() -> ledger.verify(first, most)), ledger.head());
  }

  @GetMapping(path = "/api/v1/outcomes/totals", produces = MediaType.APPLICATION_JSON_VALUE)
  Page.WorkTotals totals(@RequestParam @Nullable String by, @RequestParam @Nullable String limit) {
    List<WorkTotalView> items =
        service.ledger().totals(role(by)).stream()
            .limit(Parameters.limit(limit))
            .map(total -> WorkTotalView.of(total, service.names()))
            .toList();
    return new Page.WorkTotals(items, null, service.ledger().stats().unchecked());
  }

  private static WorkRole role(@Nullable String text) {
    return switch (text) {
      case "worker" -> WorkRole.WORKER;
      case "requester" -> WorkRole.REQUESTER;
      case null, default -> throw Parameters.wrong("by", "must be worker or requester");
    };
  }
}
