package io.grapevine.llm;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.work.http.HttpUrl;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;

/** A model server whose answers a test sets. It answers 404 to everything else. */
public final class FakeServer implements AutoCloseable {
  private final HttpServer server;
  private final Map<String, Answer> answers = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Headers> requestHeaders = new CopyOnWriteArrayList<>();
  private final CountDownLatch disconnected = new CountDownLatch(1);

  /** Writes the body of a JSON answer, and may take its time. */
  public interface Body {
    void write(OutputStream out) throws IOException, InterruptedException;
  }

  private interface Answer {
    void send(HttpExchange exchange) throws IOException, InterruptedException;
  }

  public FakeServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::serve);
    server.start();
  }

  /** A server with llama.cpp's form of answers, one slot and one model. */
  public static FakeServer withModel(String name) throws IOException {
    return new FakeServer()
        .json("/props", "{\"total_slots\":1}")
        .json(
            "/v1/models", "{\"data\":[{\"id\":\"%s\",\"owned_by\":\"llamacpp\"}]}".formatted(name));
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      requestHeaders.add(exchange.getRequestHeaders());
      requests.add((path + " " + body).strip());
      Answer answer = answers.getOrDefault(exchange.getRequestURI().toString(), answers.get(path));
      if (answer == null) {
        exchange.sendResponseHeaders(404, -1);
      } else {
        answer.send(exchange);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  public FakeServer json(String path, String body) {
    return answer(path, 200, Map.of("Content-Type", "application/json"), body);
  }

  public FakeServer answer(String path, int status, Map<String, String> headers, String body) {
    answers.put(
        path,
        exchange -> {
          Headers sent = exchange.getResponseHeaders();
          headers.forEach(sent::set);
          byte[] bytes = body.getBytes(UTF_8);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
        });
    return this;
  }

  public FakeServer slowJson(String path, Body body) {
    answers.put(
        path,
        exchange -> {
          exchange.getResponseHeaders().set("Content-Type", "application/json");
          exchange.sendResponseHeaders(200, 0);
          try {
            body.write(exchange.getResponseBody());
          } catch (IOException gone) {
            disconnected.countDown();
            throw gone;
          }
        });
    return this;
  }

  public HttpUrl url() {
    return HttpUrl.parse("http://127.0.0.1:" + server.getAddress().getPort());
  }

  /** All requests so far, each as its path and body. */
  public List<String> requests() {
    return requests;
  }

  /** The header of that name in each request. */
  public List<String> headers(String name) {
    return requestHeaders.stream().map(it -> String.valueOf(it.getFirst(name))).toList();
  }

  /** Opens when a client left in the middle of an answer. */
  CountDownLatch disconnected() {
    return disconnected;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
