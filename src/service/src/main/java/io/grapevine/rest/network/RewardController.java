package io.grapevine.rest.network;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.Queues.Earnings;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Reports each payee's monthly rewards for the jobs in this peer's store. */
@RestController
final class RewardController {

  private static final String MONTH = "\\d{4}-(?:0[1-9]|1[0-2])";

  private final Queues queues;
  private final PeerNames names;

  /**
   * One payee's rewards in one month. The name is only a machine's self-chosen display name; kind
   * and id identify the payee.
   */
  record RewardView(
      String month,
      Payee.Kind kind,
      String id,
      @Nullable String name,
      long reward,
      @Nullable Long jobs) {}

  record Rewards(List<RewardView> items) {}

  RewardController(Queues queues, PeerNames names) {
    this.queues = queues;
    this.names = names;
  }

  @GetMapping(path = "/api/v1/rewards", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  Rewards list(@RequestParam @Nullable String month) {
    return new Rewards(queues.rewards(checked(month)).stream().map(this::view).toList());
  }

  /**
   * Exports the rewards as CSV. The file is built in full before it is sent, so that a store
   * failure cannot truncate it.
   */
  @GetMapping(path = "/api/v1/rewards.csv", produces = "text/csv;charset=UTF-8")
  @Requires(AccessLevel.READ)
  ResponseEntity<String> export(@RequestParam @Nullable String month) {
    StringBuilder csv = new StringBuilder("month,kind,id,name,reward,jobs\r\n");
    for (RewardView it : list(month).items()) {
      csv.append(
          "%s,%s,%s,%s,%s,%s\r\n"
              .formatted(
                  it.month(),
                  it.kind(),
                  cell(it.id()),
                  cell(requireNonNullElse(it.name(), "")),
                  it.reward(),
                  Objects.toString(it.jobs(), "")));
    }
    return ResponseEntity.ok()
        .header(HttpHeaders.CONTENT_DISPOSITION, "attachment; filename=rewards.csv")
        .body(csv.toString());
  }

  /**
   * Quotes a CSV cell (RFC 4180). To prevent formula injection, an apostrophe is inserted before
   * anything that looks like a formula, including after a semicolon, which some spreadsheets treat
   * as a separator.
   */
  static String cell(String text) {
    return '"'
        + text.replaceAll("(^|[;\t\r\n])(?=[\\s\"]*[=+@-])", "$1'").replace("\"", "\"\"")
        + '"';
  }

  private RewardView view(Earnings sum) {
    Payee payee = sum.payee();
    String name =
        payee.kind() == Payee.Kind.MACHINE
            ? PeerId.ofText(payee.id()).flatMap(names::lookUp).orElse(null)
            : null;
    return new RewardView(sum.month(), payee.kind(), payee.id(), name, sum.reward(), sum.jobs());
  }

  private static @Nullable String checked(@Nullable String month) {
    if (month != null && !month.matches(MONTH)) {
      throw Parameters.invalidParameter("month", "must be a month such as 2030-01");
    }
    return month;
  }
}
