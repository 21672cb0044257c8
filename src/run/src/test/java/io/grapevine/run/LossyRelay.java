package io.grapevine.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Passes HTTP connections on to a peer, and loses submissions or their answers on request. */
final class LossyRelay implements Closeable {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final ServerSocket listener = new ServerSocket(0, 50, LOOPBACK);
  private final int port;
  private final AtomicInteger answersToLose = new AtomicInteger();
  private final AtomicInteger submissions = new AtomicInteger();
  private volatile @Nullable String heldText;
  private volatile String heldRequest = "";

  LossyRelay(int port) throws IOException {
    this.port = port;
    Thread.startVirtualThread(this::accept);
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  /** The peer gets the next submissions, and their connections break when it answers. */
  void loseAnswers(int count) {
    answersToLose.set(count);
  }

  /** Submissions with this text do not reach the peer, and their connections break. */
  void holdRequestsWith(String text) {
    heldText = text;
  }

  /** Gives the peer the last request that was held, and returns the first line of its answer. */
  String deliverHeldRequest() throws IOException {
    try (Socket peer = new Socket(LOOPBACK, port)) {
      peer.getOutputStream().write(heldRequest.getBytes(ISO_8859_1));
      return new BufferedReader(new InputStreamReader(peer.getInputStream(), ISO_8859_1))
          .readLine();
    }
  }

  int submissions() {
    return submissions.get();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.startVirtualThread(() -> passAnswers(client));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void passAnswers(Socket client) {
    AtomicBoolean isLost = new AtomicBoolean();
    try (client;
        Socket peer = new Socket(LOOPBACK, port)) {
      Thread.startVirtualThread(() -> passRequests(client, peer, isLost));
      InputStream answers = peer.getInputStream();
      for (String part = read(answers); !isLost.get(); part = read(answers)) {
        client.getOutputStream().write(part.getBytes(ISO_8859_1));
      }
    } catch (IOException closed) {
      // One side has hung up.
    }
  }

  private void passRequests(Socket client, Socket peer, AtomicBoolean isLost) {
    try (peer) {
      while (true) {
        String part = read(client.getInputStream());
        if (part.startsWith("POST /api/v1/jobs ") || part.startsWith("POST /api/v1/batches?")) {
          while (!part.endsWith("\r\n0\r\n\r\n")) {
            part += read(client.getInputStream());
          }
          String held = heldText;
          submissions.incrementAndGet();
          if (held != null && part.contains(held)) {
            heldRequest = part;
            return;
          }
          isLost.set(answersToLose.getAndDecrement() > 0);
        }
        peer.getOutputStream().write(part.getBytes(ISO_8859_1));
      }
    } catch (IOException closed) {
      // One side has hung up.
    }
  }

  private static String read(InputStream in) throws IOException {
    byte[] buffer = new byte[1 << 16];
    int count = in.read(buffer);
    if (count < 0) {
      throw new IOException("The connection is closed.");
    }
    return new String(buffer, 0, count, ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
