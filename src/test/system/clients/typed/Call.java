import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.Objects;
import java.util.UUID;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.FilesApi;
import org.openapitools.client.api.JobsApi;
import org.openapitools.client.api.WorkApi;
import org.openapitools.client.model.InvoiceJob;
import org.openapitools.client.model.InvoiceResult;
import org.openapitools.client.model.SplitJob;
import org.openapitools.client.model.SplitResult;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.http.converter.ResourceHttpMessageConverter;

/** Follows docs/guides/java-client.md with the client that is generated for the work types. */
class Call {
  public static void main(String[] arguments) throws IOException {
    var mapper =
        ApiClient.createDefaultMapper(null)
            .setDefaultPropertyInclusion(JsonInclude.Include.NON_NULL);
    var http =
        ApiClient.buildRestClientBuilder(mapper)
            .messageConverters(all -> all.add(0, new ResourceHttpMessageConverter()));
    var client = new ApiClient(http.build()).setBasePath(arguments[0]);
    var work = new WorkApi(client);
    var jobs = new JobsApi(client);
    var files = new FilesApi(client);
    Resource text = new FileSystemResource(Files.writeString(Path.of("terms.txt"), "one\ntwo"));

    InvoiceJob job =
        work.submitInvoice(
            new WorkApi.SubmitInvoiceRequest().terms(text).quantity(3).due("2030-01-02"));
    while (jobs.getJob(job.getId(), "wait=25").getFinishedAt() == null) {}
    InvoiceResult invoice =
        jobs.getJobResultWithResponseSpec(job.getId(), null).body(InvoiceResult.class);
    expect(120L, invoice.getTotalCents());
    expect(LocalDate.of(2030, 1, 2), invoice.getDue());
    expect("one\ntwo", download(files, job.getId(), invoice.getPdf()));
    System.out.println("SUCCEEDED " + invoice.getPdf());

    SplitJob split =
        work.submitSplit(new WorkApi.SubmitSplitRequest().text(text).prefer("wait=25"));
    SplitResult pages = split.getResult().getJson();
    expect(2L, pages.getCount());
    expect("two", download(files, split.getId(), pages.getPages().get(1)));
    System.out.println(split.getStatus() + " " + pages.getPages());

    var greeting = new WorkApi.SubmitGreetRequest().body("Ada").prefer("wait=25");
    expect("Hello, Ada", work.submitGreet(greeting).getResult().getJson());
  }

  static String download(FilesApi files, UUID job, String link) throws IOException {
    String digest = link.replaceFirst(".*/files/([0-9a-f]{64})\\?.*", "$1");
    return files.getJobFile(job, digest, null).getContentAsString(UTF_8);
  }

  static void expect(Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) {
      throw new AssertionError("Expected " + expected + ", but got " + actual);
    }
  }
}
