package io.grapevine.network.requesters;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grapevine.job.WellFormedText;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.RequesterAnswer;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** One call and its answer on a stream of their own. */
final class Calls {
  /** Longest frame on the stream of requesters, but for the jobs of a transfer. */
  static final int FRAME_MAX = 2 << 20;

  /** Longest wait for a stream, and for each read and write. */
  static final Duration LIMIT = Duration.ofSeconds(5);

  private Calls() {}

  /** Sends frames to another requester, and reads its answer. */
  static RequesterAnswer call(Swarm host, PeerId peer, MessageLite... frames) throws IOException {
    try (Stream stream = host.open(peer, List.of(Topics.REQUESTERS_PROTOCOL), LIMIT)) {
      for (MessageLite frame : frames) {
        write(stream, frame);
      }
      return read(stream, RequesterAnswer.parser(), FRAME_MAX);
    }
  }

  static void write(Stream stream, MessageLite frame) throws IOException {
    stream.writeTimeout(LIMIT);
    frame.writeDelimitedTo(stream.output());
    stream.output().flush();
  }

  static <T> T read(Stream stream, Parser<T> parser, int bytesMax) throws IOException {
    stream.readTimeout(LIMIT);
    return WireFields.read(stream.input(), parser, bytesMax);
  }

  /** The refusal in an answer, fit for a log line or a client. */
  static String refusal(RequesterAnswer answer) {
    return WellFormedText.shortened(answer.getRefusal().replaceAll("[^ -~]", "?"), 200);
  }

  /** Runs something on a virtual thread of its own. */
  static <T> CompletableFuture<T> async(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, Thread::startVirtualThread);
  }

  /** Waits until all tasks have ended, in any way, or the limit is over. */
  static void await(Collection<? extends CompletableFuture<?>> tasks, Duration limit) {
    var _ =
        CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new))
            .handle((_, _) -> true)
            .completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
            .join();
  }
}
