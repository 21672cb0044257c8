package io.grapevine.network;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.coordination.channel.TunnelSecret;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.DeadlineInput;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentLengthStrategy;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultContentLengthStrategy;
import org.apache.hc.core5.http.impl.io.ChunkedInputStream;
import org.apache.hc.core5.http.impl.io.ContentLengthInputStream;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;

/**
 * HTTP/1.1 over libp2p streams (libp2p specification "HTTP"), one request for each stream. The
 * called peer forwards it to its own web server together with the {@link TunnelSecret}.
 */
final class HttpTunnel implements PeerHttp {
  /** Longest request with its headers, in bytes. */
  static final int MAX_REQUEST = 16 << 10;

  /** The limit on concurrent calls per peer. Most calls are short, but event streams stay open. */
  private static final int STREAMS_PER_PEER = 256;

  private static final String END_OF_HEAD = "\r\n\r\n";

  /**
   * Method, path and query. The path has no dots or escapes, so it cannot leave the context path.
   */
  private static final Pattern REQUEST_LINE =
      Pattern.compile("([A-Z]+) (/[A-Za-z0-9/-]+)((?:\\?[!-~]*)?) HTTP/1\\.1");

  /**
   * The allowlist of forwarded headers. It excludes API keys, headers that announce a body, and the
   * header that identifies the calling peer.
   */
  private static final Pattern HEADER =
      Pattern.compile(
          "(?i:%s|%s|%s):[ -~]*".formatted(CLIENT, PROOF, String.join("|", CLIENT_HEADERS)));

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(5);

  /** Longest silence within the body of a response; event streams have a heartbeat. */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(2);

  private static final Http1Config RESPONSE_LIMITS =
      Http1Config.custom().setMaxLineLength(16 << 10).setMaxHeaderCount(100).build();

  private final Swarm host;
  private final boolean serves;
  private final PeerPermissions permissions;

  /**
   * @param serves whether other peers may call this one
   */
  HttpTunnel(Swarm host, boolean serves, PeerPermissions permissions) {
    this.permissions = permissions;
    this.host = host;
    this.serves = serves;
  }

  @Override
  public Response call(
      PeerId peer, String method, String target, Map<String, String> headers, Duration limit)
      throws IOException {
    StringBuilder request =
        new StringBuilder("%s %s HTTP/1.1\r\n".formatted(method, target))
            .append("Host: localhost\r\nConnection: close\r\n");
    headers.forEach((name, value) -> request.append("%s: %s\r\n".formatted(name, value)));
    Stream stream = host.open(peer, List.of(Topics.HTTP_PROTOCOL), DIAL_LIMIT);
    try {
      stream.output().write(request.append("\r\n").toString().getBytes(ISO_8859_1));
      stream.output().flush();
      long deadline = System.nanoTime() + limit.toNanos();
      InputStream head = new DeadlineInput(stream.input(), deadline, stream::readTimeout);
      Response response = response(method, head, stream.input(), stream::reset);
      stream.readTimeout(MAX_SILENCE);
      return response;
    } catch (IOException | RuntimeException failed) {
      stream.reset();
      throw failed;
    }
  }

  /**
   * Reads the status and the headers of a response.
   *
   * @param head the stream from which the status and headers are read
   * @param rest the stream from which the body is read
   */
  static Response response(String method, InputStream head, InputStream rest, Runnable end)
      throws IOException {
    SessionInputBufferImpl buffer =
        new SessionInputBufferImpl(16 << 10, RESPONSE_LIMITS.getMaxLineLength());
    ClassicHttpResponse response;
    long length;
    try {
      response = new DefaultHttpResponseParser(RESPONSE_LIMITS).parse(buffer, head);
      if (response == null) {
        throw new EOFException("the peer ended the stream without a response");
      }
      length = DefaultContentLengthStrategy.INSTANCE.determineLength(response);
    } catch (HttpException malformed) {
      throw new IOException("the response of the peer is not HTTP", malformed);
    }
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Header header : response.getHeaders()) {
      headers.put(header.getName(), String.valueOf(header.getValue()));
    }
    InputStream body =
        length == ContentLengthStrategy.CHUNKED
            ? new ChunkedInputStream(buffer, rest)
            : new ContentLengthInputStream(buffer, rest, Math.max(0, length));
    return new Response(
        response.getCode(),
        headers,
        method.equals("HEAD") ? InputStream.nullInputStream() : body,
        end);
  }

  @Override
  public void serve(Supplier<SocketAddress> server, String contextPath) {
    if (!serves) {
      return;
    }
    host.register(
        new ProtocolBinding(
            Topics.HTTP_PROTOCOL,
            STREAMS_PER_PEER,
            stream -> {
              if (permissions.isRestricted(stream.remotePeer())) {
                throw new IOException("a remote worker may not call the REST API");
              }
              String request = admitted(head(stream.input()), contextPath, stream.remotePeer());
              try (SocketChannel socket = SocketChannel.open(server.get())) {
                Channels.newOutputStream(socket).write(request.getBytes(ISO_8859_1));
                copy(Channels.newInputStream(socket), stream.output());
              }
              stream.closeWrite();
            }));
  }

  /** Reads until the empty line after the headers. */
  private static String head(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf(END_OF_HEAD, head.length() - END_OF_HEAD.length()) < 0) {
      int next = in.read();
      if (next < 0 || head.length() == MAX_REQUEST) {
        throw new MalformedException("an HTTP request has no end, or too many headers");
      }
      head.append((char) next);
    }
    return head.toString();
  }

  /**
   * Validates a request and rewrites it for the local web server, adding the caller's id as a
   * header.
   *
   * @throws MalformedException if the peer may not make this request
   */
  static String admitted(String head, String contextPath, PeerId peer) throws MalformedException {
    List<String> lines = List.of(head.split("\r\n", -1));
    Matcher call = REQUEST_LINE.matcher(lines.getFirst());
    if (!call.matches()) {
      throw new MalformedException("this HTTP request may not be forwarded");
    }
    StringBuilder request =
        new StringBuilder(call.group(1) + " " + contextPath + call.group(2) + call.group(3))
            .append(" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n")
            .append("%s: %s\r\n".formatted(CALLER, peer))
            .append(TunnelSecret.line());
    lines.stream()
        .filter(HEADER.asMatchPredicate())
        .forEach(header -> request.append(header).append("\r\n"));
    return request.append("\r\n").toString();
  }

  /** Copies a stream and flushes after every read, so that server-sent events are not delayed. */
  private static void copy(InputStream from, OutputStream to) throws IOException {
    byte[] buffer = new byte[16 << 10];
    for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
      to.write(buffer, 0, count);
      to.flush();
    }
  }
}
