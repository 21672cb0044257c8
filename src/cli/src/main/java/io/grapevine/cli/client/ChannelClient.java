package io.grapevine.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.coordination.channel.JobChannel;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Opens channels of running jobs through the peer; safe for several threads. Each channel is one
 * WebSocket. The JDK's WebSocket client is not used, since it takes half a second to load.
 */
public final class ChannelClient {
  /** The peer sends a heartbeat every 20 seconds. */
  private static final int SILENCE_MILLIS = 60_000;

  private static final int SWITCHING_PROTOCOLS = 101;
  private static final int HEADERS_MAX = 100;
  private static final int LINE_MAX = 8 << 10;
  private static final int PROBLEM_MAX = 64 << 10;

  private final PeerClient peer;

  public ChannelClient(PeerClient peer) {
    this.peer = peer;
  }

  /**
   * Opens a channel to the attempt that runs now, and waits until its handler has accepted it.
   *
   * @param job the id of the job
   * @param name such as {@code port/6006}
   * @throws PeerException here and from the streams of the channel, with a message for the user. It
   *     is {@linkplain PeerException#isTemporary temporary} if the job has not begun or a
   *     connection is lost, and has the status 409 if the handler refuses or the job is over.
   */
  public JobChannel open(String job, String name) throws IOException {
    String service = peer.service();
    URI uri =
        URI.create(service + "/api/v1/jobs/" + job + "/channel?name=" + PeerClient.encode(name));
    Socket plain = new Socket(Proxy.NO_PROXY);
    try {
      Socket socket = connect(plain, uri);
      socket.getOutputStream().write(handshake(uri).getBytes(ISO_8859_1));
      InputStream in = new BufferedInputStream(socket.getInputStream());
      String status = line(in);
      if (!status.matches("HTTP/1\\.[01] [0-9]{3}( .*)?")) {
        throw new IOException("its answer is not HTTP");
      }
      int code = Integer.parseInt(status.substring(9, 12));
      Map<String, String> headers = headers(in);
      if (code != SWITCHING_PROTOCOLS) {
        throw peer.refusal(service, code, Json.read(body(in, headers)), "");
      }
      return new WebSocketJobChannel(name, service, plain, in, socket.getOutputStream());
    } catch (IOException failed) {
      plain.close();
      throw failed instanceof CommandException ? failed : PeerClient.silent(service, failed);
    }
  }

  private static Socket connect(Socket plain, URI uri) throws IOException {
    boolean isSecure = uri.getScheme().equals("https");
    // URI finds no host in a name with an underscore, and URL does.
    String host = uri.toURL().getHost();
    int port = uri.toURL().getPort() >= 0 ? uri.toURL().getPort() : uri.toURL().getDefaultPort();
    plain.connect(new InetSocketAddress(host, port), SILENCE_MILLIS);
    plain.setTcpNoDelay(true);
    plain.setSoTimeout(SILENCE_MILLIS);
    if (!isSecure) {
      return plain;
    }
    var factory = (SSLSocketFactory) SSLSocketFactory.getDefault();
    var secure = (SSLSocket) factory.createSocket(plain, host, port, true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secure.setSSLParameters(parameters);
    return secure;
  }

  private String handshake(URI uri) throws CommandException {
    byte[] nonce = new byte[16];
    ThreadLocalRandom.current().nextBytes(nonce);
    String key = peer.key();
    return String.join(
        "\r\n",
        "GET " + uri.getRawPath() + "?" + uri.getRawQuery() + " HTTP/1.1",
        "Host: " + uri.getRawAuthority(),
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: " + Base64.getEncoder().encodeToString(nonce),
        key == null ? "" : "Authorization: Bearer " + key.strip() + "\r\n",
        "");
  }

  private static Map<String, String> headers(InputStream in) throws IOException {
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (int count = 0; count < HEADERS_MAX; count++) {
      String[] header = line(in).split(":", 2);
      if (header.length < 2) {
        return headers;
      }
      headers.put(header[0], header[1].strip());
    }
    throw new IOException("its answer has too many headers");
  }

  /** A problem is small, so it has a length or comes as one chunk. */
  private static byte[] body(InputStream in, Map<String, String> headers) throws IOException {
    boolean isChunked = headers.containsKey("Transfer-Encoding");
    String length = isChunked ? line(in) : headers.getOrDefault("Content-Length", "0");
    try {
      return in.readNBytes(Math.clamp(Long.parseLong(length, isChunked ? 16 : 10), 0, PROBLEM_MAX));
    } catch (NumberFormatException malformed) {
      return new byte[0];
    }
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0 || line.length() == LINE_MAX) {
        throw new EOFException("its answer is incomplete");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }
}
