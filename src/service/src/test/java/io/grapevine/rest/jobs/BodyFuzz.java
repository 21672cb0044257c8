package io.grapevine.rest.jobs;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.libp2p.fuzz.Claims;
import io.grapevine.libp2p.fuzz.DecoderFuzz;
import io.grapevine.libp2p.fuzz.FuzzTarget;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.testing.JobSamples;
import jakarta.validation.Validation;
import java.io.IOException;
import java.util.List;

/** Bodies of requests: each is read, or the answer is a problem that says why not. */
public final class BodyFuzz {
  /** A parser of JSON for each item, and the shortest item takes two bytes of the longest input. */
  private static final int ALLOWANCE_BYTES = 2048 * 1536;

  private static final RequestBinder BINDER =
      new RequestBinder(Validation.buildDefaultValidatorFactory().getValidator());
  private static final SubmissionReader READER = new SubmissionReader(BINDER);

  private BodyFuzz() {}

  /** One target for each kind of body. */
  public static List<FuzzTarget> targets() {
    return List.of(
        target("job-body", BodyFuzz::job),
        target("batch-lines", BodyFuzz::lines),
        target("batch-body", BodyFuzz::document));
  }

  private static FuzzTarget target(String name, DecoderFuzz.Check check) {
    return new DecoderFuzz(name, ProblemException.class, ALLOWANCE_BYTES, check);
  }

  private static void job(byte[] input) {
    JobRequest job = READER.job(input, "fuzz", null);
    Claims.that(job.payload().size() > 0, "a job without a payload");
  }

  private static void lines(byte[] input) {
    checkItems(BatchItems.ofLines(input));
  }

  private static void document(byte[] input) {
    checkItems(BINDER.bind(input, BatchItems.class).content());
  }

  private static void checkItems(Content items) {
    int count = 0;
    try {
      for (ChildList list = new ChildList(items, JobSamples.ECHO, 0); list.next() != null; ) {
        count++;
      }
    } catch (IOException malformed) {
      throw new AssertionError("an accepted batch cannot be read", malformed);
    }
    Claims.that(count >= 1 && count <= JobTrees.MAX_JOBS, "a batch of %d".formatted(count));
  }
}
