import java.util.List;
import java.util.Map;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.BatchesApi;
import org.openapitools.client.api.JobsApi;
import org.openapitools.client.model.Batch;
import org.openapitools.client.model.BatchSubmission;
import org.openapitools.client.model.Job;
import org.openapitools.client.model.JobSubmission;

/** Uses the client that openapi-generator makes for Java. */
class Submit {
  public static void main(String[] arguments) throws Exception {
    ApiClient client = new ApiClient().setBasePath(arguments[0]);
    JobsApi jobs = new JobsApi(client);
    Job submitted =
        jobs.submitJob(
            new JobSubmission().type("echo").payload(Map.of("n", 7)).workers(List.of()),
            null,
            "wait=30");
    Job job = jobs.getJob(submitted.getId(), null);
    Batch batch =
        new BatchesApi(client)
            .submitBatch(
                new BatchSubmission().type("echo").addItemsItem(1).addItemsItem(2),
                null,
                null,
                null,
                null,
                "wait=30",
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
    String answer = jobs.getJobCall(job.getId(), null, null).execute().body().string();
    // This throws if the client cannot read the answer of a later release.
    Job.fromJson(answer.replace("SUCCEEDED", "FROZEN").replaceFirst("\\{", "{\"colour\":1,"));
    System.out.println(job.getStatus() + " " + job.getResult().getJson());
    System.out.println(batch.getStatus() + " " + batch.getSucceeded());
  }
}
