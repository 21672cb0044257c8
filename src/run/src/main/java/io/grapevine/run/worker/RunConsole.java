package io.grapevine.run.worker;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.ChannelRegistry;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import java.io.IOException;
import java.nio.file.Path;

/** Connects the standard streams of one attempt to its channels. For the thread of the attempt. */
final class RunConsole implements AutoCloseable {
  private final JobContext job;
  private final ChannelRegistry channels;
  private final RunPayload payload;
  private final OutputLog output;
  private final RunInput input;

  /** Readers may come from now on, while the files of the run are still on their way. */
  RunConsole(JobContext job, RunPayload payload, Path folder, ChannelRegistry channels) {
    this.job = job;
    this.channels = channels;
    this.payload = payload;
    output = new OutputLog(folder);
    // Keys are answers to what one start has shown, and Ctrl+C may be among them.
    boolean isKept = payload.retries() > 0 && payload.terminal().isEmpty();
    input = new RunInput(folder, isKept ? RunInput.COPY_MAX : 0);
    serve(OutputCursor.KIND, output);
    if (!payload.stdin()) {
      serve(
          RunInput.CHANNEL,
          _ -> {
            throw new ChannelException("The job takes no input. Submit it with \"stdin\":true.");
          });
    }
  }

  /** Lets the submitter open channels of one kind to this attempt. */
  void serve(String kind, ChannelHandler handler) {
    channels.serve(job, kind, handler);
  }

  OutputLog output() {
    return output;
  }

  /** Call it before the supervisor releases the command, so that all its writes are in order. */
  void prepare() throws IOException {
    output.open();
    if (payload.stdin()) {
      input.rewind();
    }
  }

  /** Call it after each release: the supervisor would take the end of the input for a release. */
  void start(Supervisor supervisor) throws IOException {
    if (payload.stdin()) {
      input.start(supervisor.stdin());
      serve(RunInput.CHANNEL, input);
    } else {
      supervisor.endInput();
    }
  }

  /** Continues with a command that an earlier process of the peer has started. */
  void resume(Supervisor supervisor) throws IOException {
    output.open();
    if (payload.stdin()) {
      if (!input.resume(supervisor.stdin())) {
        throw WorkException.retryable("This machine crashed while it passed input to the command.");
      }
      serve(RunInput.CHANNEL, input);
    } else {
      supervisor.endInput();
    }
  }

  /** The command has ended, or this peer stops. */
  void pause() {
    input.pause();
  }

  /** Whether another start would get the same input. With less, it could wrongly succeed. */
  boolean canRepeat() {
    return input.canReplay();
  }

  @Override
  public void close() {
    input.close();
    output.close();
  }
}
