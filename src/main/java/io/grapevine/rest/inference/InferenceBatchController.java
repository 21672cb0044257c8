package io.grapevine.rest.inference;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.inference.UploadedFiles.Upload;
import io.grapevine.rest.jobs.BatchController;
import io.grapevine.rest.jobs.Submissions;
import io.grapevine.rest.model.BatchView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.models.InferenceHandler;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The calls for batches of OpenAI's API (github.com/openai/openai-openapi). They show batches of
 * the work type {@code inference}, and store nothing beside these.
 */
@RestController
@RequestMapping(InferenceBatchController.PATH)
final class InferenceBatchController {
  static final String PATH = "/v1/batches";

  private static final String PREFIX = "batch_";

  /** Longest wait for the first byte of a file at another peer. */
  private static final Duration FETCH_LIMIT = Duration.ofSeconds(20);

  private static final int PAGE_DEFAULT = 20;
  private static final int PAGE_MAX = 100;

  private final CoordinationService service;
  private final Submissions submissions;
  private final BatchController batches;
  private final UploadedFiles files;
  private final ModelDirectory models;
  private final PeerHttp peers;

  InferenceBatchController(
      CoordinationService service,
      Submissions submissions,
      BatchController batches,
      UploadedFiles files,
      ModelDirectory models,
      PeerHttp peers) {
    this.service = service;
    this.submissions = submissions;
    this.batches = batches;
    this.files = files;
    this.models = models;
    this.peers = peers;
  }

  @PostMapping
  @Nullable ObjectNode create(
      HttpServletRequest request,
      @RequestBody InferenceBatchReader.Creation creation,
      @RequestHeader("Idempotency-Key") @Nullable String idempotencyKey)
      throws IOException {
    String client = submissions.client(request);
    String key = Parameters.idempotencyKey(idempotencyKey);
    return create(creation, file(String.valueOf(creation.inputFileId())), client, key);
  }

  /** One file at a time is in memory. */
  private synchronized @Nullable ObjectNode create(
      InferenceBatchReader.Creation creation, Upload file, String client, @Nullable String key)
      throws IOException {
    return submissions
        .submit(
            InferenceBatchReader.read(creation, Files.readAllBytes(file.path()), client, key),
            PATH,
            null,
            batch -> view(batch, batches.view(batch)),
            batch -> view(batch, batches.bare(batch)))
        .getBody();
  }

  /** Another peer may have the file, since clients can reach several by one address. */
  private Upload file(String fileId) {
    Optional<Upload> own = files.find(fileId);
    JobId id = JobId.parse(fileId.replace(UploadedFiles.KIND + "-", "")).orElse(null);
    if (own.isPresent() || id == null) {
      return own.orElseThrow(() -> UploadedFiles.notFound(fileId));
    }
    for (PeerId peer : service.names().peers()) {
      if (id.mayBelongTo(peer) && !peer.equals(service.names().self())) {
        String target = "%s/%s/content".formatted(InferenceFileController.PATH, fileId);
        try (PeerHttp.Response answer = peers.call(peer, "GET", target, Map.of(), FETCH_LIMIT)) {
          if (answer.status() == HttpServletResponse.SC_OK) {
            return files.store(id, "batch.jsonl", answer.body());
          }
        } catch (IOException gone) {
          throw ProblemException.temporary(
              ProblemType.REQUESTER_UNREACHABLE,
              "%s has the file and cannot be reached. Retry later, or upload the file again."
                  .formatted(service.names().label(peer)));
        }
      }
    }
    throw UploadedFiles.notFound(fileId);
  }

  @GetMapping("/" + PREFIX + "{id}")
  ObjectNode find(@PathVariable String id) {
    return view(batches.batch(id));
  }

  @GetMapping
  ObjectNode list(@RequestParam @Nullable String limit, @RequestParam @Nullable String after) {
    JobId before = Parameters.jobId("after", after == null ? null : after.replace(PREFIX, ""));
    int size = (int) Parameters.number("limit", limit, PAGE_DEFAULT, PAGE_MAX);
    JobPage page = batches.page(InferenceHandler.TYPE, before, size);
    ObjectNode list = JsonBody.VALUES.createObjectNode().put("object", "list");
    ArrayNode data = list.putArray("data");
    page.jobs().forEach(batch -> data.add(view(batch)));
    return list.put("has_more", page.next() != null);
  }

  @PostMapping("/" + PREFIX + "{id}/cancel")
  ObjectNode cancel(@PathVariable String id) {
    Job batch =
        submissions.cancel(batches.batch(id).id()).orElseThrow(() -> Parameters.batchNotFound(id));
    ObjectNode view = view(batch);
    return batch.status().isFinal() ? view : view.put("status", "cancelling");
  }

  private ObjectNode view(Job batch) {
    return view(batch, batches.view(batch));
  }

  private ObjectNode view(Job batch, BatchView progress) {
    String status =
        switch (batch.status()) {
          case QUEUED, SOLICITING, DIALING, RUNNING -> "in_progress";
          case SUCCEEDED, FAILED -> "completed"; // Requests may have failed.
          case REFUSED -> "failed";
          case CANCELLED -> "cancelled";
          case EXPIRED -> "expired";
        };
    Map<String, String> labels = batch.spec().options().labels();
    ObjectNode view =
        JsonBody.VALUES
            .createObjectNode()
            .put("id", PREFIX + batch.id())
            .put("object", "batch")
            .put("status", status)
            .put("endpoint", labels.get(InferenceBatchReader.ENDPOINT))
            .put("input_file_id", labels.get(InferenceBatchReader.INPUT_FILE))
            .put("completion_window", batch.spec().timeout().toHours() + "h")
            .put("created_at", batch.submittedAt().getEpochSecond())
            .put("expires_at", batch.submittedAt().plus(batch.spec().timeout()).getEpochSecond());
    for (Requirement requirement : batch.spec().options().requirements().hard()) {
      if (requirement.attribute().equals("model")) {
        view.put("model", requirement.value());
        if (!batch.status().isFinal() && models.find(requirement.value()).isEmpty()) {
          addError(
              view, models.absence(requirement.value()) + " The batch waits until there is one.");
        }
      }
    }
    view.putObject("request_counts")
        .put("total", progress.items())
        .put("completed", progress.succeeded())
        .put("failed", progress.failed());
    ObjectNode metadata = view.putObject("metadata");
    labels.keySet().stream()
        .filter(name -> !name.startsWith(InferenceBatchReader.OWN_LABEL))
        .forEach(name -> metadata.put(name, labels.get(name)));
    if (status.equals("failed") && progress.failure() != null) {
      addError(view, progress.failure().detail());
    }
    if (batch.finishedAt() != null) {
      view.put(status + "_at", batch.finishedAt().getEpochSecond());
      if (progress.succeeded() > 0) {
        view.put("output_file_id", InferenceFileController.OUTPUT + "-" + batch.id());
      }
      if (progress.succeeded() < progress.items()) {
        view.put("error_file_id", InferenceFileController.ERRORS + "-" + batch.id());
      }
    }
    return view;
  }

  private static void addError(ObjectNode view, String message) {
    view.putObject("errors")
        .put("object", "list")
        .putArray("data")
        .addObject()
        .put("message", message);
  }
}
