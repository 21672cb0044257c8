package io.grapevine.run.api;

import static java.util.Objects.requireNonNull;
import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;

import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.coordination.channel.JobChannels;
import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.jobs.ResponseHeaders;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.OutputOrder;
import io.grapevine.run.console.OutputRecord;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.worker.Lending;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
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
 * One response with the output of a job: from the worker while the job runs, then from its result.
 * It has the bytes of one attempt. It ends in order only if nothing is missing; else its connection
 * is closed, and the client asks again. One output is sent as it is, and both as {@link
 * OutputRecord}s.
 */
final class OutputResponse {
  /** A peer that forwards the call waits twice as long for the headers. */
  private static final Duration HEADERS_WAIT = Duration.ofSeconds(10);

  /** Only a write shows that the client of a forwarded call has left. */
  private static final Duration FORWARDED_SILENCE = Duration.ofSeconds(50);

  private static final Duration FETCH_WAIT = Duration.ofSeconds(1);

  private final JobWatch watch;
  private final JobChannels channels;
  private final Trees trees;
  private final HttpServletRequest request;
  private final HttpServletResponse response;
  private final OutputRecord record = new OutputRecord();

  /** The attempt in which {@link #position} counts; 0 for the one that comes. */
  private int attempt;

  private OutputCursor position = OutputCursor.START;

  private boolean follows;

  /** Whether the worker has sent all that it had. */
  private boolean isDrained;

  private long sentNanos = System.nanoTime();

  OutputResponse(
      JobWatch watch,
      JobChannels channels,
      Trees trees,
      HttpServletRequest request,
      HttpServletResponse response) {
    this.watch = watch;
    this.channels = channels;
    this.trees = trees;
    this.request = request;
    this.response = response;
  }

  void send(int knownAttempt, OutputCursor from, boolean follow)
      throws IOException, InterruptedException {
    attempt = knownAttempt;
    position = from;
    follows = follow;
    try {
      if (!sendAll()) {
        ClientConnection.of(request).abort();
      }
    } catch (ProblemException problem) {
      if (!response.isCommitted()) {
        throw problem;
      }
      ClientConnection.of(request).abort();
    }
  }

  private boolean sendAll() throws IOException, InterruptedException {
    while (!hasClientLeft()) {
      Job job = watch.get();
      Job.Attempt current = JobWatch.current(job);
      boolean isOver = job.status().isFinal();
      if (current != null && !choose(current.id().number())) {
        return false;
      }
      boolean isWhole;
      if (current == null || !job.spec().type().equals(Lending.TYPE)) {
        isWhole = isOver || !follows;
      } else if (isOver) {
        isWhole = sendStored(job, current.worker());
      } else {
        isDrained = sendLive(current);
        isWhole = isDrained && !follows;
      }
      if (isWhole) {
        begin();
        return true;
      }
      if (!response.isCommitted() && isSilentFor(HEADERS_WAIT)) {
        if (!follows && !isOver) {
          throw unreachable();
        }
        // While the job waits, the headers name the attempt that comes next.
        int next =
            job.liveAttempt().map(one -> one.id().number()).orElse(job.attempts().size() + 1);
        choose(current == null ? next : attempt);
        begin();
      }
      watch.pause();
    }
    return false;
  }

  /** False if the response is for another attempt already. */
  private boolean choose(int number) {
    if (number != attempt) {
      if (response.isCommitted()) {
        return false;
      }
      position = attempt == 0 ? position : position.rewound();
      attempt = number;
    }
    return true;
  }

  private void begin() throws IOException {
    if (!response.isCommitted()) {
      ResponseHeaders.sandbox(response);
      ResponseHeaders.disableBuffering(response);
      response.setContentType(APPLICATION_OCTET_STREAM_VALUE);
      response.setIntHeader(ConsoleController.ATTEMPT, attempt);
      response.flushBuffer();
    }
  }

  /** False if the worker did not send all. */
  private boolean sendLive(Job.Attempt current) throws IOException {
    boolean isReading = true;
    try (JobChannel channel = watch.open(channels, current, position.channel(follows))) {
      InputStream in = channel.input();
      if (follows) {
        begin();
      }
      while (record.readFrom(in)) {
        if (record.length() == 0 ? hasClientLeft() : !position.wants(record.stream())) {
          return false;
        }
        isReading = false;
        sendRecord();
        response.flushBuffer();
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

  private void sendRecord() throws IOException {
    begin();
    boolean isFramed =
        position.wants(StandardStream.STDOUT) && position.wants(StandardStream.STDERR);
    if (isFramed) {
      record.writeTo(response.getOutputStream());
    } else {
      record.writeBodyTo(response.getOutputStream());
    }
    if (isFramed || record.length() > 0) {
      position = position.after(record);
      sentNanos = System.nanoTime();
    }
  }

  /** False while the files of the result are on their way. */
  private boolean sendStored(Job job, PeerId worker) throws IOException, InterruptedException {
    JsonNode result = watch.result(job);
    InlineOutput inline = InlineOutput.of(result);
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
    if (!request.getMethod().equals("GET")) {
      return;
    }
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
    for (OutputOrder.Turn turn; (turn = turns.next(position, sizes)) != null; ) {
      long left = turn.end() - position.offset(turn.stream());
      record.fill(turn.stream(), left, requireNonNull(sources.get(turn.stream()))::readFully);
      sendRecord();
    }
  }

  private boolean hasClientLeft() {
    return ClientConnection.of(request).isClosed()
        || (Access.isForwarded(request) && isSilentFor(FORWARDED_SILENCE));
  }

  private boolean isSilentFor(Duration time) {
    return System.nanoTime() - sentNanos > time.toNanos();
  }

  static ProblemException unreachable() {
    return ProblemException.temporary(
        ProblemType.PEER_UNREACHABLE, "The worker of the job does not answer. Retry later.");
  }
}
