import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.BatchesApi;
import org.openapitools.client.api.FilesApi;
import org.openapitools.client.api.JobsApi;
import org.openapitools.client.api.QueuesApi;
import org.openapitools.client.model.BatchSubmission;
import org.openapitools.client.model.Job;
import org.openapitools.client.model.JobFile;
import org.openapitools.client.model.JobSubmission;
import org.openapitools.client.model.QueueChange;
import org.openapitools.client.model.RateLimit;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.http.MediaType;
import org.springframework.http.converter.ResourceHttpMessageConverter;
import org.springframework.http.converter.StringHttpMessageConverter;
import org.springframework.util.LinkedMultiValueMap;

/** Uses the client that openapi-generator makes for Java with Spring's RestClient. */
class Submit {
  record Order(long id, BigDecimal price, String delay) {}

  public static void main(String[] arguments) throws Exception {
    // These converters read lines of results as UTF-8, and keep Jackson from parsing a download.
    var http =
        ApiClient.buildRestClientBuilder()
            .messageConverters(all -> all.add(0, new StringHttpMessageConverter(UTF_8)))
            .messageConverters(all -> all.add(0, new ResourceHttpMessageConverter()));
    ApiClient client = new ApiClient(http.build()).setBasePath(arguments[0]);
    changeQueue(new QueuesApi(client));
    sendAndFetchFile(new JobsApi(client), new FilesApi(client));
    runBatch(new BatchesApi(client));
    runJob(new JobsApi(client));
  }

  static void runJob(JobsApi jobs) throws Exception {
    // A double holds neither number, and the job outlasts the longest wait of one request.
    Order order = new Order(9007199254740993L, new BigDecimal("0.12345678901234567890"), "30s");
    Job job = jobs.submitJob(new JobSubmission().type("echo").payload(order), null, null);
    while (job.getFinishedAt() == null) {
      job = jobs.getJob(job.getId(), "wait=25");
    }
    expect(order.id(), ((Map<?, ?>) job.getResult().getJson()).get("id"));
    expect(order, jobs.getJobResultWithResponseSpec(job.getId(), null).body(Order.class));
    expect(job.getResult().getSize(), jobs.getJobResult(job.getId(), null).contentLength());

    // The client must also read the answer of a later release.
    var mapper = jobs.getApiClient().getObjectMapper();
    String later = "{\"colour\":1,\"status\":\"FROZEN\"}";
    expect("FROZEN", mapper.readValue(later, Job.class).getStatus());
    System.out.println(jobs.getJob(job.getId(), null).getStatus() + " " + order);
  }

  static void runBatch(BatchesApi batches) {
    BatchSubmission items = new BatchSubmission().type("echo").items(List.of(1, "5 \u20ac"));
    Job batch =
        batches.submitBatch(
            new BatchesApi.SubmitBatchRequest().batchSubmission(items).prefer("wait=30"));
    String lines = batches.getBatchResults(batch.getId(), null, null, null);
    expect(2L, lines.lines().count());
    expect(true, lines.contains("5 \u20ac"));
    System.out.println(batch.getStatus() + " " + batch.getChildren().getSucceeded());
  }

  static void changeQueue(QueuesApi queues) {
    RateLimit limit = new RateLimit().jobs(5).per("PT1M");
    queues.changeQueue("report", new QueueChange().rateLimit(limit));
    expect(true, queues.changeQueue("report", new QueueChange().paused(true)).getPaused());
    expect(limit, queues.getQueue("report").getRateLimit());
    queues.changeQueue("report", new QueueChange().paused(false).rateLimit(null));
    expect(null, queues.getQueue("report").getRateLimit());
  }

  static void sendAndFetchFile(JobsApi jobs, FilesApi files) throws Exception {
    byte[] bytes = new byte[3_000_000];
    new Random(1).nextBytes(bytes);
    Resource scan = new FileSystemResource(Files.write(Path.of("scan.pdf"), bytes));
    var request = new JobsApi.SubmitRawJobRequest().type("echo")._file(scan).prefer("wait=30");
    Job job = jobs.submitRawJob(request);
    JobFile file = job.getResult().getFiles().get(0);
    expect("scan.pdf application/pdf", file.getName() + " " + file.getMediaType());
    expect(bytes, files.getJobFile(job.getId(), file.getDigest(), null).getContentAsByteArray());

    // The generated method knows only the member "file". RestClient itself sends any other form.
    var form = new LinkedMultiValueMap<String, Object>();
    form.add("scan", scan);
    form.add("language", "deu");
    ApiClient client = jobs.getApiClient();
    var post = client.getRestClient().post().uri(client.getBasePath() + "/api/v1/queues/echo/jobs");
    post.contentType(MediaType.MULTIPART_FORM_DATA).header("Prefer", "wait=30");
    Job named = post.body(form).retrieve().body(Job.class);
    expect("/scan", named.getResult().getFiles().get(0).getPlace());
  }

  static void expect(Object expected, Object actual) {
    if (!Objects.deepEquals(expected, actual)) {
      throw new AssertionError("Expected " + expected + ", but got " + actual);
    }
  }
}
