package io.grapevine.cli.slots;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/**
 * The socket to one slot. A frame is the lengths of its head and its body, as four bytes each, and
 * then both. One thread may receive, and any may send.
 */
final class SlotConnection {
  private static final int BUFFER_SIZE = 64 << 10;

  /** This fits the list of the most files that a result may have. */
  private static final int MAX_PART_SIZE = 64 << 20;

  private static final ObjectReader READER = JsonMapper.shared().readerFor(SlotMessage.class);
  private static final ObjectWriter WRITER = JsonMapper.shared().writerFor(SlotMessage.class);

  private final SocketChannel channel;
  private final DataInputStream in;

  /** A sender must neither wait for a busy slot, nor close the channel by being interrupted. */
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("grapevine-slot-writer").factory());

  @SuppressWarnings("ArrayRecordComponent") // Frames are never compared.
  record Frame(SlotMessage head, byte[] body) {}

  @FunctionalInterface
  private interface Write {
    void run() throws IOException;
  }

  SlotConnection(SocketChannel channel) {
    this.channel = channel;
    this.in =
        new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel), BUFFER_SIZE));
  }

  /**
   * @throws EOFException if the slot has closed its end
   */
  Frame receive() throws IOException {
    int headSize = in.readInt();
    int bodySize = in.readInt();
    try {
      return new Frame(READER.readValue(read(headSize)), read(bodySize));
    } catch (JacksonException malformed) {
      throw new IOException(malformed.getOriginalMessage(), malformed);
    }
  }

  private byte[] read(int size) throws IOException {
    if (size < 0 || size > MAX_PART_SIZE) {
      throw new IOException("a message has more than " + MAX_PART_SIZE + " bytes");
    }
    byte[] part = new byte[size];
    in.readFully(part);
    return part;
  }

  void send(List<Frame> frames) {
    write(
        () -> {
          for (Frame frame : frames) {
            byte[] head = WRITER.writeValueAsBytes(frame.head());
            ByteBuffer bytes = ByteBuffer.allocate(8 + head.length + frame.body().length);
            bytes.putInt(head.length).putInt(frame.body().length).put(head).put(frame.body());
            channel.write(bytes.flip());
          }
        });
  }

  /** Tells the slot that no further message comes. */
  void finish() {
    write(channel::shutdownOutput);
  }

  private void write(Write write) {
    try {
      writer.execute(
          () -> {
            try {
              write.run();
            } catch (IOException _) {
              // The slot has exited, which ends its jobs.
            }
          });
    } catch (RejectedExecutionException _) {
      // The same, but its end is already known.
    }
  }

  void close() throws IOException {
    writer.shutdownNow();
    channel.close();
  }
}
