package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.fuzz.Claims;
import io.grapevine.libp2p.fuzz.DecoderFuzz;
import io.grapevine.libp2p.fuzz.FuzzTarget;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.testing.JobSamples;
import jakarta.validation.Validation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.apache.hc.core5.io.IOCallback;

/** Bodies of requests: each is read, or the answer is a problem that says why not. */
public final class BodyFuzz {
  /** A parser of JSON and a digest for each item, which takes two bytes of the longest input. */
  private static final int ALLOWANCE_BYTES = 2048 * 2048;

  private static final RequestBinder BINDER =
      new RequestBinder(Validation.buildDefaultValidatorFactory().getValidator());
  private static final SubmissionReader READER = new SubmissionReader(BINDER);

  private static final byte[] DIGITS = "1".repeat(Bytes.MAX_PIECE).getBytes(ISO_8859_1);
  private static final Bytes LONG_TOKEN = Bytes.of(_ -> DIGITS, 3 << 20);

  private BodyFuzz() {}

  /** One target for each kind of body. */
  public static List<FuzzTarget> targets() {
    return List.of(
        target("job-body", BodyFuzz::job),
        target("batch-lines", BodyFuzz::lines),
        // A table of one column is also parsed with each separator.
        new DecoderFuzz(
            "batch-table", ProblemException.class, 2 * ALLOWANCE_BYTES, BodyFuzz::table),
        target("batch-body", BodyFuzz::document));
  }

  private static FuzzTarget target(String name, DecoderFuzz.Check check) {
    return new DecoderFuzz(name, ProblemException.class, ALLOWANCE_BYTES, check);
  }

  /** Two tildes stand for a token of three million digits, in a body that is not on the heap. */
  private static void job(byte[] input) {
    int mark = new String(input, ISO_8859_1).indexOf("~~");
    if (mark >= 0) {
      Bytes text = Bytes.wrap(input);
      var _ =
          LargeJob.of(
              text.slice(0, mark)
                  .followedBy(LONG_TOKEN)
                  .followedBy(text.slice(mark + 2, input.length)));
      return;
    }
    JobRequest job = READER.job(input, "fuzz", null);
    Claims.that(job.payload().size() > 0, "a job without a payload");
  }

  private static void lines(byte[] input) throws IOException {
    checkItems(items -> items.addLines(JsonBody.text(input), line -> line));
  }

  private static void table(byte[] input) throws IOException {
    checkItems(items -> TableReader.read(JsonBody.text(input), items));
  }

  private static void document(byte[] input) throws IOException {
    checkItems(BINDER.bind(input, BatchItems.class)::writeTo);
  }

  private static void checkItems(IOCallback<ItemWriter> format) throws IOException {
    var lines = new ByteArrayOutputStream();
    ItemWriter writer = new ItemWriter(lines, "line");
    format.execute(writer);
    writer.requireItems();
    Content items = Content.of(ListTypes.ITEMS, lines.toByteArray());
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
