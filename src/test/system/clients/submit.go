// Command submit uses the client that oapi-codegen makes.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"submit/grapevine"
)

func main() {
	client, err := grapevine.NewClientWithResponses(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	wait := "wait=30"
	submitted, err := client.SubmitJobWithResponse(context.Background(),
		&grapevine.SubmitJobParams{Prefer: &wait},
		grapevine.JobSubmission{Type: "echo", Payload: map[string]int{"n": 7}})
	if err != nil || submitted.JSON200 == nil {
		log.Fatalf("no finished job: %v %s", err, submitted.Body)
	}
	job, err := client.GetJobWithResponse(context.Background(), submitted.JSON200.Id, nil)
	if err != nil || job.JSON200 == nil {
		log.Fatalf("no job: %v", err)
	}
	kind := "echo"
	batch, err := client.SubmitBatchWithResponse(context.Background(),
		&grapevine.SubmitBatchParams{Prefer: &wait},
		grapevine.BatchSubmission{Type: &kind, Items: []any{1, 2}})
	if err != nil || batch.JSON200 == nil {
		log.Fatalf("no finished batch: %v", err)
	}
	fmt.Println(job.JSON200.Status, job.JSON200.Result.Json)
	fmt.Println(batch.JSON200.Status, batch.JSON200.Id)
}
