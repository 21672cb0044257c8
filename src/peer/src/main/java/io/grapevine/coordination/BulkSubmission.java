package io.grapevine.coordination;

import io.grapevine.job.Job;
import java.util.List;
import java.util.Set;

/** The result of submitting several jobs, which are stored atomically. */
public sealed interface BulkSubmission {
  /** Maximum number of jobs in one submission. */
  int MAX_JOBS = 1_000;

  /**
   * The jobs are stored, either by this call or by an earlier one with the same idempotency key.
   *
   * @param duplicates the indexes of the requests that matched an existing job and created no new
   *     one
   */
  record Accepted(List<Job> jobs, Set<Integer> duplicates) implements BulkSubmission {}

  /**
   * No job was accepted.
   *
   * @param index the index of the job that caused the refusal, or 0 if the reason applies to all
   *     jobs
   */
  record Refused(int index, Submission reason) implements BulkSubmission {}
}
