// Uses the TypeScript client that is generated for the work types.
import { equal } from "node:assert/strict";
import { Configuration, FilesApi, WorkApi } from "./generated";

const configuration = new Configuration({ basePath: process.argv[2] });
const work = new WorkApi(configuration);

async function download(id: string, link: string): Promise<string> {
  const digest = /\/files\/([0-9a-f]{64})\?/.exec(link)![1];
  return (await new FilesApi(configuration).getJobFile({ id, digest })).text();
}

async function main() {
  const text = new File(["one\ntwo"], "terms.txt");

  const job = await work.submitInvoice({ terms: text, quantity: 3, prefer: "wait=25" });
  const invoice = job.result!.json!;
  equal(invoice.totalCents, 120);
  equal(await download(job.id, invoice.pdf!), "one\ntwo");
  console.log(job.status, invoice.pdf);

  const split = await work.submitSplit({ text, prefer: "wait=25" });
  const pages = split.result!.json!;
  equal(pages.count, 2);
  equal(await download(split.id, pages.pages[1]), "two");
  console.log(split.status, pages.pages);
}

main();
