package io.grapevine.job;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.fuzz.Claims;
import io.grapevine.libp2p.fuzz.DecoderFuzz;
import io.grapevine.libp2p.fuzz.FuzzTarget;
import io.grapevine.libp2p.fuzz.InputCursor;
import java.util.List;
import java.util.Map;

/** Requirements and what is compared with them; places in traces. */
public final class JobFuzz {
  private JobFuzz() {}

  /** One target for each. */
  public static List<FuzzTarget> targets() {
    return List.of(
        target("requirement", JobFuzz::requirement), target("traceparent", JobFuzz::traceParent));
  }

  private static FuzzTarget target(String name, DecoderFuzz.Check check) {
    return new DecoderFuzz(name, IllegalArgumentException.class, 0, check);
  }

  /** The length of what is wanted, that, and what a worker has. */
  private static void requirement(byte[] input) {
    InputCursor in = new InputCursor(input);
    String wanted = new String(in.take(in.next()), ISO_8859_1);
    String actual = new String(in.rest(), ISO_8859_1);
    Attributes worker = Attributes.of(Map.of("cpus", actual));
    boolean same = new Requirement("cpus", Comparison.EQUALS, wanted).isMetBy(worker);
    Claims.equal(wanted.equals(actual), same, "equality");
    Claims.that(
        new Requirement("cpus", Comparison.DIFFERS, wanted).isMetBy(worker) != same,
        "it is equal and differs");
    boolean oneOf = new Requirement("cpus", Comparison.ONE_OF, wanted).isMetBy(worker);
    Claims.that(
        !same || oneOf || wanted.contains(",") || !wanted.equals(wanted.trim()),
        "it is equal and not one of");
    for (Comparison number : List.of(Comparison.AT_LEAST, Comparison.AT_MOST)) {
      boolean met = new Requirement("cpus", number, wanted).isMetBy(worker);
      Claims.that(!same || met, "a number is less or more than itself");
      Claims.that(
          !new Requirement("cpus", number, wanted).isMetBy(Attributes.NONE), "nothing is enough");
    }
  }

  private static void traceParent(byte[] input) {
    String text = new String(input, ISO_8859_1);
    TraceParent.parse(text)
        .ifPresent(
            read -> {
              Claims.that(text.length() <= TraceParent.MAX_LENGTH, "too long a text was read");
              Claims.that(!text.startsWith("ff"), "a version that must not be");
              Claims.equal("00" + text.substring(2, 55), read.text(), "what is known of it");
              Claims.that(
                  text.length() == 55 || (!text.startsWith("00") && text.charAt(55) == '-'),
                  "more than there can be");
              Claims.that(
                  !read.text().contains("-" + "0".repeat(32) + "-")
                      && !read.text().contains("-" + "0".repeat(16) + "-"),
                  "a place that is none");
              Claims.equal(read, TraceParent.parse(read.text()).orElseThrow(), "read again");
            });
  }
}
