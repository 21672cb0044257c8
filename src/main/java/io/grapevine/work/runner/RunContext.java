package io.grapevine.work.runner;

import io.grapevine.work.JobContext;
import java.io.OutputStream;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A run as its runner sees it: with what the handler has written. */
abstract class RunContext implements JobContext {
  private @Nullable RunOutput output;

  /** Where the output of this run goes. */
  abstract RunOutput open(String mediaType);

  @Override
  public final OutputStream output(String mediaType) {
    if (output != null && (output.sent() > 0 || output.isTooLarge())) {
      throw new IllegalStateException("this output cannot begin again");
    }
    RunOutput opened = open(mediaType);
    output = opened;
    return opened;
  }

  /** The output, if the handler has begun it. */
  final Optional<RunOutput> written() {
    return Optional.ofNullable(output);
  }
}
