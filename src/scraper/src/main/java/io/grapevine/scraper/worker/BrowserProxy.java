package io.grapevine.scraper.worker;

import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.TargetAddresses;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hc.core5.io.Closer;

/**
 * A SOCKS 5 proxy (RFC 1928) on loopback, through which a browser reaches only what this worker may
 * fetch from. It resolves all names itself, and ends all connections after a number of bytes.
 */
final class BrowserProxy implements Closeable {
  private static final int VERSION = 5;
  private static final int CONNECT = 1;
  private static final int IPV4 = 1;
  private static final int NAME = 3;
  private static final int IPV6 = 4;
  private static final byte[] NO_AUTHENTICATION = {VERSION, 0};
  private static final byte[] CONNECTED = {VERSION, 0, 0, IPV4, 0, 0, 0, 0, 0, 0};
  private static final byte[] NOT_ALLOWED = {VERSION, 2, 0, IPV4, 0, 0, 0, 0, 0, 0};
  private static final int CONNECT_LIMIT_MILLIS = 5_000;

  private final TargetAddresses addresses;
  private final long deadline;
  private final AtomicLong bytesLeft;
  private final ServerSocket server;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  /**
   * Listens.
   *
   * @param maxBytes the maximum number of bytes that the browser may receive
   * @param deadline the deadline by {@link System#nanoTime}
   */
  BrowserProxy(TargetAddresses addresses, long maxBytes, long deadline) throws IOException {
    this.addresses = addresses;
    this.deadline = deadline;
    this.bytesLeft = new AtomicLong(maxBytes);
    this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().name("grapevine-browser-proxy").start(this::accept);
  }

  int port() {
    return server.getLocalPort();
  }

  private void accept() {
    try {
      while (true) {
        Socket browser = server.accept();
        Thread.ofVirtual().name("grapevine-browser").start(() -> serve(browser));
      }
    } catch (IOException closed) {
      // The page is complete.
    }
  }

  private void serve(Socket browser) {
    open.add(browser);
    try (browser;
        Socket target = connect(browser)) {
      open.add(target);
      Thread sending =
          Thread.ofVirtual()
              .name("grapevine-browser")
              .start(() -> copy(browser, target, new AtomicLong(Long.MAX_VALUE)));
      copy(target, browser, bytesLeft);
      sending.join();
      open.remove(target);
    } catch (IOException | WorkFailedException refused) {
      // The browser shows the page without this part.
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    } finally {
      open.remove(browser);
    }
  }

  /** Reads the request of the browser, and connects with an allowed address. */
  private Socket connect(Socket browser) throws IOException, InterruptedException {
    DataInputStream in = new DataInputStream(browser.getInputStream());
    OutputStream out = browser.getOutputStream();
    require(in.readUnsignedByte() == VERSION);
    in.skipNBytes(in.readUnsignedByte());
    out.write(NO_AUTHENTICATION);
    require(in.readUnsignedByte() == VERSION && in.readUnsignedByte() == CONNECT);
    in.skipNBytes(1);
    String host =
        switch (in.readUnsignedByte()) {
          case IPV4 -> InetAddress.getByAddress(in.readNBytes(4)).getHostAddress();
          case NAME -> new String(in.readNBytes(in.readUnsignedByte()), StandardCharsets.US_ASCII);
          case IPV6 -> InetAddress.getByAddress(in.readNBytes(16)).getHostAddress();
          default -> throw new IOException("the type of the address is unknown");
        };
    int port = in.readUnsignedShort();
    Socket target = new Socket();
    try {
      InetAddress address = addresses.of(host, port, host, deadline).getFirst();
      target.connect(new InetSocketAddress(address, port), CONNECT_LIMIT_MILLIS);
      out.write(CONNECTED);
      return target;
    } catch (IOException | WorkFailedException refused) {
      target.close();
      out.write(NOT_ALLOWED);
      throw refused;
    }
  }

  private static void require(boolean condition) throws IOException {
    if (!condition) {
      throw new IOException("the browser does not speak SOCKS 5");
    }
  }

  private static void copy(Socket from, Socket to, AtomicLong bytesLeft) {
    try {
      InputStream in = from.getInputStream();
      byte[] buffer = new byte[16 << 10];
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        if (bytesLeft.addAndGet(-count) < 0) {
          throw new IOException("the page is too large");
        }
        to.getOutputStream().write(buffer, 0, count);
      }
      to.shutdownOutput();
    } catch (IOException broken) {
      Closer.closeQuietly(from);
      Closer.closeQuietly(to);
    }
  }

  @Override
  public void close() {
    Closer.closeQuietly(server);
    open.forEach(Closer::closeQuietly);
  }
}
