package io.grapevine.network;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.network.wire.FileRequest;
import io.grapevine.network.wire.WireFields;
import io.grapevine.network.wire.WorkCodec;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Both ends of the protocol for files, spoken by hand. */
final class RawFiles implements AutoCloseable {
  static final long TICKET = 77;

  private final RawPeer peer;
  private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
  private final CompletableFuture<Boolean> end = new CompletableFuture<>();

  /** A request that waits for its answer. */
  record Request(FileRequest message, Stream stream) {
    Request assertWants(Blob blob, long offset) {
      assertThat(message).isEqualTo(request(TICKET, blob, offset).build());
      return this;
    }

    void send(Bytes bytes) throws IOException {
      stream.output().write(bytes.array());
      stream.output().flush();
    }
  }

  RawFiles(RawPeer peer) {
    this.peer = peer;
    peer.serve(
        Topics.FILES_PROTOCOL,
        stream -> {
          requests.add(
              new Request(
                  WireFields.read(stream.input(), FileRequest.parser(), WorkCodec.MAX_FRAME),
                  stream));
          end.join();
        });
  }

  Request next() throws InterruptedException {
    return requireNonNull(requests.poll(10, TimeUnit.SECONDS), "no file was asked for in time");
  }

  /** Answers the next request, which has to be for all of this blob alone. */
  void serve(Blob blob) throws IOException, InterruptedException {
    next().assertWants(blob, 0).send(blob.bytes());
  }

  Bytes fetch(PeerNetwork from, long ticket, Blob blob, long offset) throws IOException {
    try (Stream stream = peer.open(from, Topics.FILES_PROTOCOL)) {
      WireFields.send(stream.output(), request(ticket, blob, offset));
      return Bytes.wrap(stream.input().readAllBytes());
    }
  }

  private static FileRequest.Builder request(long ticket, Blob blob, long offset) {
    FileRequest.Builder request = FileRequest.newBuilder().setTicket(ticket);
    request.addBlobsBuilder().setDigest(WireFields.digest(blob.digest())).setOffset(offset);
    return request;
  }

  @Override
  public void close() {
    end.complete(true);
  }
}
