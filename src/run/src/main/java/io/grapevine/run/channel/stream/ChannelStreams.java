package io.grapevine.run.channel.stream;

import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.openssl.Libcrypto;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WireFields;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries each channel on one libp2p stream from the requester to the worker. The stream's window
 * is the channel's flow control, and the connection's keep-alive detects a dead peer, so an idle
 * channel sends nothing. A peer that is its own worker uses two pipes instead.
 */
public final class ChannelStreams implements JobChannels {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelStreams.class);

  static final String PROTOCOL = "/grapevine/1/channel";

  private static final int REQUEST_MAX = 2048;
  private static final int STREAMS_PER_PEER = 512;
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(8);
  private static final Duration ACCEPT_LIMIT = Duration.ofSeconds(30);

  /**
   * How long the requester has to read the remaining data after the channel's handler has returned.
   */
  private static final Duration DRAIN_LIMIT = Duration.ofMinutes(10);

  /**
   * How long incoming data is discarded after the handler has returned, before the stream is reset.
   */
  private static final Duration DISCARD_LIMIT = Duration.ofSeconds(5);

  /** A channel may be idle or blocked for as long as its attempt runs. */
  private static final Duration UNLIMITED = Duration.ofDays(3650);

  /** The worker's end of one channel. */
  public interface Handler {
    void serve(JobChannel channel) throws IOException;
  }

  private final Swarm host;
  private final Server server;

  /** Registers the channel protocol with the host. */
  public ChannelStreams(Swarm host, Server server) {
    this.host = host;
    this.server = server;
    host.register(new ProtocolBinding(PROTOCOL, STREAMS_PER_PEER, this::serve));
  }

  @Override
  public JobChannel open(PeerId worker, AttemptId attempt, String name) throws IOException {
    return worker.equals(host.peerId())
        ? openLocal(name, channel -> server.serve(worker, attempt, channel))
        : awaitAcceptance(dial(worker, attempt, name));
  }

  private static JobChannel awaitAcceptance(FramedJobChannel channel) throws IOException {
    CompletableFuture<Void> accepted = closeUnlessDone(channel, ACCEPT_LIMIT);
    try {
      channel.awaitAcceptance();
      return channel;
    } catch (IOException | RuntimeException failed) {
      channel.close();
      throw failed;
    } finally {
      accepted.complete(null);
    }
  }

  private static CompletableFuture<Void> closeUnlessDone(JobChannel channel, Duration limit) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    var _ =
        done.orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(
                _ -> {
                  channel.close();
                  return null;
                });
    return done;
  }

  private FramedJobChannel dial(PeerId worker, AttemptId attempt, String name) throws IOException {
    Stream stream = host.open(worker, List.of(PROTOCOL), DIAL_LIMIT);
    try {
      WireFields.send(
          stream.output(),
          ChannelRequest.newBuilder()
              .setJobId(WireFields.jobId(attempt.job()))
              .setAttempt(attempt.number())
              .setName(name));
      return channelOn(stream, name, false);
    } catch (IOException | RuntimeException failed) {
      stream.reset();
      throw failed;
    }
  }

  private static FramedJobChannel channelOn(Stream stream, String name, boolean isWorker) {
    // Channels are long-lived and sensitive to latency, so load the faster native cipher.
    Libcrypto.linkInBackground();
    stream.readTimeout(UNLIMITED);
    stream.writeTimeout(UNLIMITED);
    return new FramedJobChannel(
        name, isWorker, stream.input(), stream.output(), stream::reset, stream::close);
  }

  /** Opens a channel to a handler in this process, which runs on a virtual thread. */
  public static JobChannel openLocal(String name, Handler handler) throws IOException {
    Pipe up = Pipe.open();
    Pipe down = Pipe.open();
    // Close the pipe to the client first, so that the handler cannot answer the abort with an
    // error.
    Runnable abort = () -> closeAll(down.sink(), down.source(), up.sink(), up.source());
    Runnable finish = () -> closeAll(up.sink(), down.source());
    InputStream in = inputOf(up);
    FramedJobChannel served = new FramedJobChannel(name, true, in, outputOf(down), abort, abort);
    Thread.ofVirtual().name("grapevine-channel").start(() -> serve(handler, served, in));
    return awaitAcceptance(
        new FramedJobChannel(name, false, inputOf(down), outputOf(up), abort, finish));
  }

  private static InputStream inputOf(Pipe pipe) {
    return new BufferedInputStream(Channels.newInputStream(pipe.source()));
  }

  private static OutputStream outputOf(Pipe pipe) {
    return new BufferedOutputStream(Channels.newOutputStream(pipe.sink()));
  }

  private static void closeAll(Closeable... ends) {
    for (Closeable end : ends) {
      try {
        end.close();
      } catch (IOException failed) {
        LOG.debug("A pipe was not closed", failed);
      }
    }
  }

  private void serve(Stream stream) throws IOException {
    stream.readTimeout(DIAL_LIMIT);
    ChannelRequest request = WireFields.read(stream.input(), ChannelRequest.parser(), REQUEST_MAX);
    String name = request.getName();
    WireFields.require(JobChannel.NAME.matcher(name).matches(), "a channel has a malformed name");
    AttemptId attempt = WireFields.attemptId(request.getJobId(), request.getAttempt());
    serve(
        channel -> server.serve(stream.remotePeer(), attempt, channel),
        channelOn(stream, name, true),
        stream.input());
  }

  /**
   * Runs the handler, and then waits for the requester to close first, because a reset from this
   * side would discard data that the requester has not read.
   */
  private static void serve(Handler handler, FramedJobChannel channel, InputStream raw) {
    try (channel) {
      ChannelException error = null;
      try {
        handler.serve(channel);
      } catch (ChannelException refused) {
        error = refused;
      } catch (IOException broken) {
        error =
            ChannelException.temporary("The channel broke at the worker: " + broken.getMessage());
      }
      CompletableFuture<Void> drained = closeUnlessDone(channel, DRAIN_LIMIT);
      try {
        if (error == null) {
          channel.closeWrite();
        } else {
          channel.fail(error);
        }
        if (raw.readNBytes(FramedJobChannel.END_SIZE + 1).length > FramedJobChannel.END_SIZE) {
          discard(raw, channel);
        }
      } finally {
        drained.complete(null);
      }
    } catch (IOException closed) {
      LOG.trace("The requester has closed a channel", closed);
    }
  }

  /**
   * Discards input for a limited time, and then resets the stream. As in TCP, only a reset tells
   * the sender that its bytes are lost.
   */
  private static void discard(InputStream raw, JobChannel channel) throws IOException {
    CompletableFuture<Void> discarded = closeUnlessDone(channel, DISCARD_LIMIT);
    try {
      raw.transferTo(OutputStream.nullOutputStream());
    } finally {
      discarded.complete(null);
    }
  }
}
