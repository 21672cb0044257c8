package io.grapevine.rest.inference;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.BatchResults;
import io.grapevine.coordination.BatchService;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.ShareFormat;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.inference.UploadedFiles.Upload;
import io.grapevine.rest.jobs.BatchController;
import io.grapevine.rest.jobs.BatchResultsController;
import io.grapevine.rest.jobs.MappedResults;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.tomcat.util.http.fileupload.FileItemIterator;
import org.apache.tomcat.util.http.fileupload.FileItemStream;
import org.apache.tomcat.util.http.fileupload.FileUpload;
import org.apache.tomcat.util.http.fileupload.FileUploadException;
import org.apache.tomcat.util.http.fileupload.MultipartStream.MalformedStreamException;
import org.apache.tomcat.util.http.fileupload.servlet.ServletRequestContext;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The calls for files of OpenAI's API, for batches only. A client uploads the requests; the files
 * with the responses and the errors are views of the batch, and have its id.
 */
@RestController
@RequestMapping(InferenceFileController.PATH)
final class InferenceFileController {
  static final String PATH = "/v1/files";
  static final String OUTPUT = "file-output";
  static final String ERRORS = "file-errors";

  private static final String PURPOSE = "batch";

  /** The id of a file ends with that of a job, which tells the peer that has it. */
  private static final String ONE = "/{kind:[a-z-]+}-{id}";

  private final CoordinationService service;
  private final BatchController jobs;
  private final BatchService batches;
  private final BatchResultsController results;
  private final UploadedFiles files;

  InferenceFileController(
      CoordinationService service,
      BatchController jobs,
      BatchService batches,
      BatchResultsController results,
      UploadedFiles files) {
    this.service = service;
    this.jobs = jobs;
    this.batches = batches;
    this.results = results;
    this.files = files;
  }

  /** Reads the form by itself, so that the file goes straight to the disk. */
  @PostMapping(consumes = MediaType.MULTIPART_FORM_DATA_VALUE)
  ObjectNode upload(HttpServletRequest request) throws IOException {
    Upload file = null;
    String purpose = "";
    String problem = "Send a file with the purpose batch. Other files are not kept here.";
    try {
      FileItemIterator parts = new FileUpload().getItemIterator(new ServletRequestContext(request));
      while (parts.hasNext()) {
        FileItemStream part = parts.next();
        try (InputStream content = part.openStream()) {
          if (part.getFieldName().equals("purpose")) {
            purpose = new String(content.readNBytes(PURPOSE.length() + 1), UTF_8);
          } else if (part.getFieldName().equals("file") && file == null) {
            file = files.store(newId(), String.valueOf(part.getName()), content);
          }
        }
      }
      if (file != null && purpose.equals(PURPOSE)) {
        return view(file);
      }
    } catch (FileUploadException | MalformedStreamException malformed) {
      problem = "The form cannot be read: " + malformed.getMessage() + ".";
    }
    if (file != null) {
      Files.deleteIfExists(file.path());
    }
    throw ProblemException.of(ProblemType.INVALID_REQUEST, problem);
  }

  private JobId newId() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    return JobId.of(
        service.names().self(), System.currentTimeMillis(), random.nextLong(), random.nextLong());
  }

  /** All uploaded files; there are few enough for one page. */
  @GetMapping
  ObjectNode list() {
    ObjectNode list = JsonBody.VALUES.createObjectNode().put("object", "list");
    ArrayNode data = list.putArray("data");
    files.list().forEach(file -> data.add(view(file)));
    return list.put("has_more", false);
  }

  @GetMapping(ONE)
  ObjectNode find(@PathVariable String kind, @PathVariable String id) {
    if (kind.equals(UploadedFiles.KIND)) {
      return view(files.get(kind + "-" + id));
    }
    Job batch = batch(kind, id);
    // The size is known only after the file was read.
    return view(kind + "-" + id, 0, batch.submittedAt())
        .put("filename", kind + ".jsonl")
        .put("purpose", "batch_output");
  }

  @GetMapping(ONE + "/content")
  void content(@PathVariable String kind, @PathVariable String id, HttpServletResponse response)
      throws IOException, InterruptedException {
    if (kind.equals(UploadedFiles.KIND)) {
      Upload file = files.get(kind + "-" + id);
      response.setContentType(ShareFormat.ITEMS_MEDIA_TYPE);
      response.setContentLengthLong(file.size());
      Files.copy(file.path(), response.getOutputStream());
    } else {
      JobId batch = batch(kind, id).id();
      BatchResults lines =
          batches.results(batch, 0).orElseThrow(() -> Parameters.batchNotFound(id));
      var output = new InferenceBatchOutput(batch, customIds(batch), kind.equals(ERRORS));
      results.send(new MappedResults(lines, output::convert), false, response);
    }
  }

  /** The payload of one batch at a time is in memory. */
  private synchronized List<String> customIds(JobId batch) {
    return batches.payload(batch).map(InferenceBatchReader::customIds).orElse(List.of());
  }

  /** Output files are results of jobs, and stay as long as these. */
  @DeleteMapping(ONE)
  ObjectNode delete(@PathVariable String kind, @PathVariable String id) throws IOException {
    boolean isUploaded = kind.equals(UploadedFiles.KIND);
    if (isUploaded) {
      Files.deleteIfExists(files.get(kind + "-" + id).path());
    }
    return JsonBody.VALUES
        .createObjectNode()
        .put("id", kind + "-" + id)
        .put("object", "file")
        .put("deleted", isUploaded);
  }

  private Job batch(String kind, String id) {
    if (!kind.equals(OUTPUT) && !kind.equals(ERRORS)) {
      throw UploadedFiles.notFound(kind + "-" + id);
    }
    return jobs.batch(id);
  }

  private static ObjectNode view(Upload file) {
    return view(file.fileId(), file.size(), file.uploadedAt())
        .put("expires_at", file.uploadedAt().plus(UploadedFiles.KEPT_FOR).getEpochSecond())
        .put("filename", file.name())
        .put("purpose", PURPOSE);
  }

  private static ObjectNode view(String id, long size, Instant createdAt) {
    return JsonBody.VALUES
        .createObjectNode()
        .put("id", id)
        .put("object", "file")
        .put("status", "processed")
        .put("bytes", size)
        .put("created_at", createdAt.getEpochSecond());
  }
}
