// Uses the client that openapi-generator makes for TypeScript.
import { BatchesApi, Configuration, JobsApi } from "./generated";

const configuration = new Configuration({ basePath: process.argv[2] });
const jobs = new JobsApi(configuration);

async function main() {
  const submitted = await jobs.submitJob({
    jobSubmission: { type: "echo", payload: { n: 7 } },
    prefer: "wait=30",
  });
  const job = await jobs.getJob({ id: submitted.id });
  const batch = await new BatchesApi(configuration).submitBatch({
    batchSubmission: { type: "echo", items: [1, 2] },
    prefer: "wait=30",
  });
  console.log(job.status, JSON.stringify(job.result?.json));
  console.log(batch.status, batch.children?.succeeded);
}

main();
