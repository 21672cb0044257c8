package io.grapevine.coordination;

import io.grapevine.job.Job;
import java.util.List;
import java.util.Set;

/** The answer to a submission of several jobs, which are stored all or not at all. */
public sealed interface BulkSubmission {
  /** The most jobs in one submission. */
  int MAX_JOBS = 1_000;

  /**
   * The jobs are in the store, from this call or from an earlier one with the same key.
   *
   * @param duplicates the indexes of the requests that have created no job
   */
  record Accepted(List<Job> jobs, Set<Integer> duplicates) implements BulkSubmission {}

  /**
   * No job was accepted.
   *
   * @param index the index of the job that the reason is about; 0 if it is about them all
   */
  record Refused(int index, Submission reason) implements BulkSubmission {}
}
