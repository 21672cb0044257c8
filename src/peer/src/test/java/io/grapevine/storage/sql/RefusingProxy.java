package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Answers every PostgreSQL login with an error, as a proxy does whose server is unavailable. */
final class RefusingProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  RefusingProxy(String state, String message) throws IOException {
    byte[] fields = "SERROR\0C%s\0M%s\0\0".formatted(state, message).getBytes(UTF_8);
    Thread.ofVirtual().start(() -> serve(fields));
  }

  String url() {
    return "jdbc:postgresql://127.0.0.1:%d/jobs?user=ada&sslmode=disable"
        .formatted(listener.getLocalPort());
  }

  private void serve(byte[] fields) {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        var in = new DataInputStream(client.getInputStream());
        in.skipNBytes(in.readInt() - Integer.BYTES);
        var out = new DataOutputStream(client.getOutputStream());
        out.writeByte('E');
        out.writeInt(Integer.BYTES + fields.length);
        out.write(fields);
      } catch (IOException _) {
        // The client has left, or the listener was closed.
      }
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
