package io.grapevine.network;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.Consoles;
import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.UnsignedVarint;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.ConsoleRequest;
import io.grapevine.network.wire.InputAnswer;
import io.grapevine.network.wire.WireFields;
import java.io.EOFException;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.time.Duration;
import java.util.List;

/**
 * Carries the standard streams of attempts between their requester and their worker. The runner
 * gets the peer that the handshake has proven, so no other peer finds an attempt.
 */
public final class ConsoleStreams implements Consoles {
  private static final int REQUEST_MAX = 64 << 10;
  private static final int STREAMS_PER_PEER = 256;
  private static final Duration SILENCE_MAX = Duration.ofSeconds(8);
  private static final Duration PAUSE_MAX = Duration.ofMinutes(5);

  private final Swarm host;
  private final Consoles runner;

  /** Serves the protocol from now on. */
  public ConsoleStreams(Swarm host, Consoles runner) {
    this.host = host;
    this.runner = runner;
    host.register(new ProtocolBinding(Topics.CONSOLE_PROTOCOL, STREAMS_PER_PEER, this::serve));
  }

  @Override
  public Output read(PeerId worker, AttemptId attempt, boolean isError, long offset, boolean follow)
      throws IOException {
    if (worker.equals(host.peerId())) {
      return runner.read(worker, attempt, isError, offset, follow);
    }
    Stream stream =
        open(worker, request(attempt, offset).setChannel(isError ? 2 : 1).setFollow(follow));
    PushbackInputStream in = new PushbackInputStream(stream.input());
    return new Output() {
      @Override
      public int read(byte[] buffer) throws IOException {
        return readFrame(in, buffer);
      }

      @Override
      public void close() {
        stream.reset();
      }
    };
  }

  /** Reads into the caller's buffer, so a gigabyte of output makes no garbage here. */
  private static int readFrame(PushbackInputStream in, byte[] buffer) throws IOException {
    int first = in.read();
    if (first < 0) {
      return -1;
    }
    in.unread(first);
    int length = (int) UnsignedVarint.read(in, PIECE_MAX);
    if (in.readNBytes(buffer, 0, length) < length) {
      throw new EOFException("the output ends within a frame");
    }
    return length;
  }

  @Override
  public Intake write(PeerId worker, AttemptId attempt, Input input) throws IOException {
    if (worker.equals(host.peerId())) {
      return runner.write(worker, attempt, input);
    }
    ConsoleRequest.Builder request =
        request(attempt, input.offset())
            .setInput(ByteString.copyFrom(input.bytes()))
            .setLast(input.isLast());
    try (Stream stream = open(worker, request)) {
      InputAnswer answer = WireFields.read(stream.input(), InputAnswer.parser(), REQUEST_MAX);
      return answer.getAccepted()
          ? Intake.ACCEPTED
          : answer.getClosed() ? Intake.CLOSED : Intake.LATER;
    }
  }

  private static ConsoleRequest.Builder request(AttemptId attempt, long offset) {
    return ConsoleRequest.newBuilder()
        .setJobId(WireFields.jobId(attempt.job()))
        .setAttempt(attempt.number())
        .setOffset(offset);
  }

  private Stream open(PeerId worker, ConsoleRequest.Builder request) throws IOException {
    Stream stream = host.open(worker, List.of(Topics.CONSOLE_PROTOCOL), SILENCE_MAX);
    try {
      stream.readTimeout(SILENCE_MAX);
      request.build().writeDelimitedTo(stream.output());
      stream.closeWrite();
      return stream;
    } catch (IOException | RuntimeException failed) {
      stream.reset();
      throw failed;
    }
  }

  private void serve(Stream stream) throws IOException {
    stream.readTimeout(SILENCE_MAX);
    ConsoleRequest request = WireFields.read(stream.input(), ConsoleRequest.parser(), REQUEST_MAX);
    int channel = request.getChannel();
    long offset = request.getOffset();
    WireFields.require(channel >= 0 && channel <= 2, "a channel is 0, 1 or 2");
    WireFields.require(
        offset >= (channel == 0 ? Input.APPEND : 0) && offset < Long.MAX_VALUE - REQUEST_MAX,
        "an offset is out of range");
    AttemptId attempt = WireFields.attemptId(request.getJobId(), request.getAttempt());
    if (channel == 0) {
      Input input = new Input(offset, request.getInput().toByteArray(), request.getLast());
      Intake intake = runner.write(stream.remotePeer(), attempt, input);
      WireFields.send(
          stream.output(),
          InputAnswer.newBuilder()
              .setAccepted(intake == Intake.ACCEPTED)
              .setClosed(intake == Intake.CLOSED));
    } else {
      try (Output output =
          runner.read(stream.remotePeer(), attempt, channel == 2, offset, request.getFollow())) {
        // A follower may pause, as a pager does.
        stream.writeTimeout(PAUSE_MAX);
        byte[] buffer = new byte[PIECE_MAX];
        for (int count = output.read(buffer); count >= 0; count = output.read(buffer)) {
          stream.output().write(UnsignedVarint.encode(count));
          stream.output().write(buffer, 0, count);
          stream.output().flush();
        }
      }
    }
    stream.closeWrite();
  }
}
