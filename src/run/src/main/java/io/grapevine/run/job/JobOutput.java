package io.grapevine.run.job;

import static java.util.Objects.requireNonNull;

import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.OutputOrder;
import io.grapevine.run.console.OutputRecord;
import io.grapevine.run.console.StandardStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Reads the output of one attempt from a position on: from its worker while it runs, and then from
 * its result. For one thread.
 */
public final class JobOutput {
  private static final Duration FETCH_WAIT = Duration.ofSeconds(1);

  /** The reader of the output. */
  public interface Sink {
    /** The worker has accepted a reader that follows. */
    default void connected() throws IOException {}

    /**
     * Takes the next piece. One without bytes is a heartbeat.
     *
     * @param after the position behind the piece
     */
    void write(OutputRecord record, OutputCursor after, boolean isLive) throws IOException;

    boolean hasLeft();
  }

  private final JobWatch watch;
  private final JobChannels channels;
  private final Trees trees;
  private final Sink sink;
  private final OutputRecord record = new OutputRecord();
  private OutputCursor position;

  /** Whether the worker has sent all that it had. */
  private boolean isDrained;

  public JobOutput(
      JobWatch watch, JobChannels channels, Trees trees, OutputCursor from, Sink sink) {
    this.watch = watch;
    this.channels = channels;
    this.trees = trees;
    this.position = from;
    this.sink = sink;
  }

  /** Goes to the beginning, for a new attempt. */
  public void rewind() {
    position = position.rewound();
  }

  /**
   * Passes on as much of an attempt's output as there is now.
   *
   * @param follows whether to stay with a running attempt until it ends
   * @return whether the sink has all that it wants; if not, call again after a pause
   * @throws ProblemException if the stored output is lost
   */
  public boolean copy(Job job, Job.Attempt attempt, boolean follows)
      throws IOException, InterruptedException {
    if (job.status().isFinal()) {
      return sendStored(job, attempt.worker());
    }
    isDrained = sendLive(attempt, follows);
    return isDrained && !follows;
  }

  /** False if the worker did not send all. */
  private boolean sendLive(Job.Attempt attempt, boolean follows) throws IOException {
    boolean isReading = true;
    try (JobChannel channel = watch.open(channels, attempt, position.channel(follows))) {
      InputStream in = channel.input();
      if (follows) {
        sink.connected();
      }
      while (record.readFrom(in)) {
        if (sink.hasLeft() || (record.length() > 0 && !position.wants(record.stream()))) {
          return false;
        }
        isReading = false;
        sendRecord(true);
        isReading = true;
      }
      return true;
    } catch (IOException broken) {
      if (isReading) {
        return false;
      }
      throw broken;
    }
  }

  private void sendRecord(boolean isLive) throws IOException {
    position = record.length() == 0 ? position : position.after(record);
    sink.write(record, position, isLive);
  }

  /** False while the files of the result are on their way. */
  private boolean sendStored(Job job, PeerId worker) throws IOException, InterruptedException {
    JsonNode result = watch.result(job);
    InlineOutput inline = InlineOutput.of(result.path("console"));
    if (!inline.isEmpty()) {
      sendInline(inline);
      return true;
    }
    BlobId outputs = BlobId.ofText(result.path("outputs").stringValue("")).orElse(null);
    if (outputs == null) {
      return true;
    }
    Tree tree = trees.find(outputs).orElse(null);
    Map<String, BlobId> files = tree == null ? Map.of() : unsentFiles(tree);
    if (tree == null || !files.values().stream().allMatch(file -> trees.has(outputs, file))) {
      boolean isHere =
          trees.fetch(outputs, List.of(worker, job.requester()), FETCH_WAIT).complete();
      if (isHere && trees.find(outputs).isEmpty()) {
        throw Trees.notFound();
      }
      return false;
    }
    sendFiles(outputs, files);
    return true;
  }

  private void sendInline(InlineOutput output) throws IOException {
    Map<StandardStream, Bytes> streams = new EnumMap<>(StandardStream.class);
    for (StandardStream stream : StandardStream.values()) {
      streams.put(stream, Bytes.wrap(output.bytes(stream)));
    }
    sendInOrder(streams, output.order());
  }

  /** The outputs of which the client lacks bytes, by name, and their order if it lacks both. */
  private Map<String, BlobId> unsentFiles(Tree tree) {
    Map<String, BlobId> files = new HashMap<>();
    for (StandardStream stream : StandardStream.values()) {
      long offset = position.offset(stream);
      if (offset > OutputLog.KEPT_BYTES && !isDrained) {
        throw ProblemException.of(
            ProblemType.NOT_FOUND,
            "Beyond 1 GiB, only the end of the output is kept. Read it from the offset"
                + " 1073741824.");
      }
      tree.find(stream.fileName())
          .map(Tree.Entry::content)
          .filter(file -> position.wants(stream) && offset <= OutputLog.KEPT_BYTES)
          .filter(file -> offset < file.size())
          .ifPresent(file -> files.put(stream.fileName(), file));
    }
    tree.find(OutputOrder.FILE_NAME)
        .map(Tree.Entry::content)
        .filter(file -> files.size() == 2 && file.size() <= OutputOrder.BYTES_MAX)
        .ifPresent(file -> files.put(OutputOrder.FILE_NAME, file));
    return files;
  }

  private void sendFiles(BlobId outputs, Map<String, BlobId> files) throws IOException {
    Map<StandardStream, Bytes> streams = new EnumMap<>(StandardStream.class);
    for (StandardStream stream : StandardStream.values()) {
      BlobId file = files.get(stream.fileName());
      if (file != null) {
        streams.put(stream, trees.bytes(outputs, file));
      }
    }
    BlobId order = files.get(OutputOrder.FILE_NAME);
    byte[] stored =
        order == null ? new byte[0] : trees.bytes(outputs, order).stream().readAllBytes();
    sendInOrder(streams, new OutputOrder(stored));
  }

  /** Sends the part of the whole streams that the client wants and lacks. */
  private void sendInOrder(Map<StandardStream, Bytes> streams, OutputOrder order)
      throws IOException {
    Map<StandardStream, DataInputStream> sources = new EnumMap<>(StandardStream.class);
    OutputCursor sizes = OutputCursor.START;
    for (Map.Entry<StandardStream, Bytes> entry : streams.entrySet()) {
      StandardStream stream = entry.getKey();
      long size = entry.getValue().size();
      if (position.wants(stream) && position.offset(stream) < size) {
        Bytes rest = entry.getValue().slice(position.offset(stream), size);
        sources.put(stream, new DataInputStream(rest.stream()));
        sizes = sizes.with(stream, size);
      }
    }
    OutputOrder.Reader turns = order.reader();
    for (OutputOrder.Turn turn; !sink.hasLeft() && (turn = turns.next(position, sizes)) != null; ) {
      long left = turn.end() - position.offset(turn.stream());
      record.fill(turn.stream(), left, requireNonNull(sources.get(turn.stream()))::readFully);
      sendRecord(false);
    }
  }
}
