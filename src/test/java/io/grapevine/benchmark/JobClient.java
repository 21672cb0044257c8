package io.grapevine.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;

/** Submits 1 KiB {@code echo} jobs over kept connections and waits for their results. */
final class JobClient {
  private static final int PAYLOAD_BYTES = 1_024;
  private static final int WARM_UP_REQUESTS = 5_000;
  private static final byte[] JOB =
      ("{\"type\":\"echo\",\"payload\":\"" + "x".repeat(PAYLOAD_BYTES - 2) + "\"}").getBytes(UTF_8);

  static {
    // The JDK keeps five connections to a host otherwise.
    System.setProperty("http.maxConnections", "1000");
  }

  private final URL jobs;

  JobClient(int port) throws IOException {
    jobs = URI.create("http://localhost:" + port + "/api/v1/jobs").toURL();
  }

  /** Has the client compiled, so that it takes no processor time from the service. */
  static void warmUp() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    byte[] answer = ("\"status\":\"SUCCEEDED\"" + "x".repeat(2 * PAYLOAD_BYTES)).getBytes(UTF_8);
    server.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(HttpURLConnection.HTTP_OK, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    server.start();
    JobClient client = new JobClient(server.getAddress().getPort());
    for (int i = 0; i < WARM_UP_REQUESTS; i++) {
      client.job();
    }
    server.stop(0);
  }

  /**
   * One job from submission to result.
   *
   * @throws IOException if it does not succeed
   */
  void job() throws IOException {
    job(JOB);
  }

  /** The same for another submission. */
  void job(byte[] submission) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) jobs.openConnection();
    connection.setDoOutput(true);
    connection.setFixedLengthStreamingMode(submission.length);
    connection.setRequestProperty("Content-Type", "application/json");
    connection.setRequestProperty("Prefer", "wait=20");
    try (OutputStream body = connection.getOutputStream()) {
      body.write(submission);
    }
    int status = connection.getResponseCode();
    try (InputStream body =
        status < HttpURLConnection.HTTP_BAD_REQUEST
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      String answer = body == null ? "" : new String(body.readAllBytes(), UTF_8);
      if (!answer.contains("\"status\":\"SUCCEEDED\"")) {
        throw new IOException(status + " " + answer);
      }
    }
  }
}
