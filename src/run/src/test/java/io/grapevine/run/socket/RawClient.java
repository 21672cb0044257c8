package io.grapevine.run.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** A client that sends whatever frames a test likes. */
final class RawClient implements Closeable {
  final CommandAddress address;
  private final SocketChannel socket;
  private final DataInputStream in;
  private final OutputStream out;

  record Ended(int exitCode, String out, String errors) {}

  RawClient(Path data) throws IOException {
    address = CommandAddress.read(data);
    socket = SocketChannel.open(address.toSocketAddress());
    in = new DataInputStream(Channels.newInputStream(socket));
    out = Channels.newOutputStream(socket);
  }

  /** What an honest client in this directory would send. */
  static List<String> fields(Path directory, String... words) throws IOException {
    List<String> fields =
        new ArrayList<>(
            List.of(
                "id=" + UUID.randomUUID(),
                "directory=" + directory,
                "inode=" + Invocation.inodeOf(directory),
                "trait=MAY_WRITE",
                "variable=HOME=" + directory.getParent()));
    Stream.of(words).forEach(word -> fields.add("argument=" + word));
    return fields;
  }

  /** Of two fields with the same name, the peer takes the later one. */
  static Frame request(List<String> fields) {
    return Frame.of(Frame.Kind.REQUEST, String.join("\0", fields) + "\0");
  }

  static Ended call(Path data, List<String> fields) throws IOException {
    try (RawClient client = new RawClient(data)) {
      client.start(fields);
      return client.readToExit();
    }
  }

  void start(List<String> fields) throws IOException {
    send(Frame.of(Frame.Kind.KEY, address.key()));
    assertThat(CommandAddress.shows(Frame.read(in, Frame.BODY_MAX), address.proof())).isTrue();
    send(request(fields));
  }

  /** Sends the frames in one piece. */
  void send(Frame... frames) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (Frame frame : frames) {
      frame.writeTo(bytes);
    }
    bytes.writeTo(out);
  }

  Ended readToExit() throws IOException {
    StringBuilder output = new StringBuilder();
    StringBuilder errors = new StringBuilder();
    while (true) {
      Frame frame = Frame.read(in, Frame.BODY_MAX);
      switch (frame.kind()) {
        case STDOUT -> output.append(frame.text().split("\0", 2)[1]);
        case STDERR -> errors.append(frame.text().split("\0", 2)[1]);
        case EXIT -> {
          return new Ended(Integer.parseInt(frame.text()), output.toString(), errors.toString());
        }
        default -> send(Frame.of(Frame.Kind.ANSWER, ""));
      }
    }
  }

  /** Waits for the peer's next move, and tells whether it ends the connection without a byte. */
  boolean isDropped() {
    try {
      return in.read() < 0;
    } catch (IOException reset) {
      return true;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
