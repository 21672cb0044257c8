package io.grapevine.network;

import io.grapevine.job.Content;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.network.wire.WorkCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.network.wire.WorkMessage.Part;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * One end of a work stream whose messages a test writes by hand. A single message goes on the
 * channel of the latest award that was read, or else on channel 1.
 */
final class RawWorkStream implements AutoCloseable {
  static final Bytes NOTHING = Bytes.wrap(new byte[0]);

  /** The contents that have arrived, in their order. */
  final List<Bytes> contents = new ArrayList<>();

  /** The envelopes of receipts that have arrived, in their order. */
  final List<Bytes> receipts = new ArrayList<>();

  private final Stream stream;
  private final Queue<Part> unread = new ArrayDeque<>();
  private long channel = 1;

  RawWorkStream(Stream stream) {
    this.stream = stream;
    stream.readTimeout(Duration.ofSeconds(10));
  }

  void send(WorkMessage message) throws IOException {
    send(List.of(new Part(channel, message)), NOTHING);
  }

  /** Sends a frame without the contents that have to follow it. */
  void send(List<Part> parts, Bytes signed) throws IOException {
    LengthPrefixed.send(stream.output(), WorkCodec.encode(new WorkMessage.Frame(parts, signed)));
  }

  void sendPayload(Content payload) throws IOException {
    Bytes bytes = wireBytes(payload);
    send(new WorkMessage.Payload(payload.mediaType(), bytes.size(), ticket(payload), null));
    write(bytes);
  }

  void sendResult(Content result, Bytes receipt) throws IOException {
    sendResult(result, receipt, Duration.ZERO);
  }

  void sendResult(Content result, Bytes receipt, Duration slotFor) throws IOException {
    Bytes bytes = wireBytes(result);
    var message = new WorkMessage.Result(result.mediaType(), bytes.size(), ticket(result), slotFor);
    send(List.of(new Part(channel, message)), receipt);
    write(bytes);
  }

  private static long ticket(Content content) {
    return FileServer.needsTicket(content) ? RawFiles.TICKET : 0;
  }

  /** No file comes with a manifest, however small it is. */
  private static Bytes wireBytes(Content content) {
    return FileServer.needsTicket(content)
        ? Bytes.wrap(PackedContent.pack(content))
        : content.bytes();
  }

  void write(Bytes bytes) throws IOException {
    stream.output().write(bytes.array());
    stream.output().flush();
  }

  /** The next message, however the other end has divided its messages into frames. */
  WorkMessage read() throws IOException {
    Part part = readParts(1).getFirst();
    if (part.message() instanceof WorkMessage.Award) {
      channel = part.channel();
    }
    return part.message();
  }

  List<Part> readParts(int count) throws IOException {
    while (unread.size() < count) {
      unread.addAll(readFrame());
    }
    List<Part> parts = new ArrayList<>();
    while (parts.size() < count) {
      parts.add(unread.remove());
    }
    return parts;
  }

  /** Throws an {@link IOException} only if the stream has ended, and not if it is silent. */
  List<Part> readFrame() throws IOException {
    try {
      var frame = WorkCodec.decode(LengthPrefixed.read(stream.input(), WorkCodec.MAX_FRAME));
      if (frame.receipts().size() > 0) {
        receipts.add(frame.receipts());
      }
      for (Part part : frame.parts()) {
        int size = Math.toIntExact(part.message().contentSize());
        if (size > 0) {
          contents.add(Bytes.wrap(stream.input().readNBytes(size)));
        }
      }
      return frame.parts();
    } catch (SocketTimeoutException silent) {
      throw new AssertionError("no frame came in time", silent);
    }
  }

  void reset() {
    stream.reset();
  }

  @Override
  public void close() {
    stream.close();
  }
}
