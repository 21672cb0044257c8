// Uses the types that openapi-typescript makes, with openapi-fetch.
import createClient from "openapi-fetch";
import type { paths } from "./schema";

const client = createClient<paths>({ baseUrl: process.argv[2] });

async function main() {
  const submitted = await client.POST("/api/v1/jobs", {
    params: { header: { Prefer: "wait=30" } },
    body: { type: "echo", payload: { n: 7 } },
  });
  if (!submitted.data) {
    throw new Error(submitted.error.detail);
  }
  const job = await client.GET("/api/v1/jobs/{id}", { params: { path: { id: submitted.data.id } } });
  // A job can be sent again as it was shown. The enums of an answer are open and those of a request are not, so they need a cast.
  const shown = submitted.data as typeof submitted.data & { delivery: "AT_LEAST_ONCE"; policy: "SOONEST"; priority: "NORMAL" };
  const again = await client.POST("/api/v1/jobs", { body: { ...shown, payload: 8 } });
  const batch = await client.POST("/api/v1/batches", {
    params: { header: { Prefer: "wait=30" } },
    body: { type: "echo", items: [1, 2] },
  });
  if (!again.data) {
    throw new Error(again.error.detail);
  }
  console.log(job.data?.status, JSON.stringify(job.data?.result?.json));
  console.log(batch.data?.status, batch.data?.children?.succeeded);
}

main();
