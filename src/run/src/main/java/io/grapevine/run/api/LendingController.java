package io.grapevine.run.api;

import io.grapevine.coordination.JournalReader;
import io.grapevine.coordination.PayloadError;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Contract;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.job.Machines;
import io.grapevine.run.job.Obstacles;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.SandboxStatus;
import io.grapevine.work.runner.JsonSchema;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** The peers that may run commands on this machine, and those that may get its commands. */
@RestController
@RequestMapping(path = "/api/v1", produces = MediaType.APPLICATION_JSON_VALUE)
final class LendingController {
  private final JsonSchema schema = Contract.schema("LendingTerms");
  private final Lending lending;
  private final Consent consent;
  private final JournalReader journal;
  private final Machines machines;

  LendingController(Lending lending, Consent consent, JournalReader journal, Machines machines) {
    this.lending = lending;
    this.consent = consent;
    this.journal = journal;
    this.machines = machines;
  }

  @GetMapping("/lending")
  LendingView show() {
    Lending.Terms terms = lending.terms();
    SandboxStatus status = lending.sandbox();
    return new LendingView(
        terms.to().stream().map(PeerId::toString).toList(),
        terms.read().stream().map(Path::toString).toList(),
        System.getProperty("user.name"),
        terms.noSandbox(),
        new SandboxView(Objects.toString(status.level(), null), status.summary(), status.advice()),
        lending.containers().orElse(null));
  }

  @PutMapping(path = "/lending", consumes = MediaType.APPLICATION_JSON_VALUE)
  LendingView lend(@RequestBody byte[] body) throws IOException {
    JsonNode terms;
    try {
      terms = JsonBody.VALUES.readTree(body);
    } catch (JacksonException notJson) {
      throw JsonBody.malformed(notJson);
    }
    List<PayloadError> errors = schema.check(terms);
    if (!errors.isEmpty()) {
      PayloadError first = errors.getFirst();
      throw invalid("The body is invalid: %s %s".formatted(first.pointer(), first.detail()));
    }
    set(
        new Lending.Terms(
            terms.path("to").valueStream().map(id -> Parameters.peerId(id.asString())).toList(),
            terms.path("read").valueStream().map(path -> existing(path.asString())).toList(),
            terms.path("noSandbox").asBoolean(false)));
    return show();
  }

  @DeleteMapping("/lending")
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void takeBack() throws IOException {
    set(Lending.Terms.NONE);
  }

  private void set(Lending.Terms terms) throws IOException {
    Optional<String> refusal = consent.lend(terms);
    if (refusal.isPresent()) {
      throw ProblemException.of(ProblemType.CANNOT_LEND, refusal.get());
    }
  }

  @GetMapping("/lenders")
  LendersView lenders() {
    return new LendersView(
        consent.trusted().stream().map(PeerId::toString).toList(),
        machines.undecided().stream().map(PeerId::toString).toList());
  }

  @RequestMapping(
      path = "/lenders/{peerId}",
      method = {RequestMethod.PUT, RequestMethod.DELETE})
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void trust(@PathVariable String peerId, HttpMethod method) throws IOException {
    PeerId peer = Parameters.peerId(peerId);
    if (method.equals(HttpMethod.DELETE)) {
      consent.distrust(peer);
    } else if (!consent.trust(peer)) {
      throw invalid(Consent.TOO_MANY);
    }
  }

  @GetMapping("/jobs/{id}/obstacles")
  Obstacles obstacles(@PathVariable String id) {
    var job = journal.find(Parameters.jobId(id)).orElseThrow(() -> Parameters.jobNotFound(id));
    return machines.obstacles(job).orElse(Obstacles.NONE);
  }

  private static Path existing(String path) {
    File file = new File(path);
    if (!file.isAbsolute() || !file.exists()) {
      throw invalid(path + " is not on this machine. Name an absolute path that exists.");
    }
    return file.toPath();
  }

  private static ProblemException invalid(String detail) {
    return ProblemException.of(ProblemType.INVALID_REQUEST, detail);
  }

  record LendersView(List<String> trusted, List<String> undecided) {}

  record LendingView(
      List<String> to,
      List<String> read,
      String user,
      boolean noSandbox,
      SandboxView sandbox,
      @Nullable String containers) {}

  record SandboxView(@Nullable String level, String summary, @Nullable String advice) {}
}
