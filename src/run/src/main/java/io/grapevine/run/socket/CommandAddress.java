package io.grapevine.run.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;

/**
 * Where a peer listens for commands, and the two secrets of its present process. They are the three
 * lines of {@code data/commands/address}, which only the user can read.
 *
 * <p>The rights of the socket alone would not do, because a borrower at the level {@code
 * restricted} has the owner's user id, and because a peer in a long path uses a port on loopback.
 * So the client shows the key. Any program can take that port while the peer is off, so the client
 * sends its environment only after the peer has answered with the proof.
 *
 * @param port on loopback; 0 for the Unix socket beside the file
 */
record CommandAddress(Path data, int port, String key, String proof) {
  private static final SecureRandom RANDOM = new SecureRandom();

  /** An address with new secrets. */
  static CommandAddress create(Path data, int port) {
    return new CommandAddress(data, port, secret(), secret());
  }

  private static String secret() {
    byte[] bytes = new byte[16];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  static Path file(Path data) {
    return data.resolve("commands").resolve("address");
  }

  static UnixDomainSocketAddress socket(Path data) throws IOException {
    return UnixDomainSocketAddress.of(data.toRealPath().resolve("commands").resolve("socket"));
  }

  /**
   * Reads the address of the peer that has last run in a directory.
   *
   * @throws NoSuchFileException if there is none
   */
  static CommandAddress read(Path data) throws IOException {
    List<String> lines = Files.readAllLines(file(data));
    if (lines.size() != 3 || !lines.getFirst().matches("[0-9]{1,5}")) {
      throw new NoSuchFileException(file(data).toString());
    }
    return new CommandAddress(data, Integer.parseInt(lines.get(0)), lines.get(1), lines.get(2));
  }

  void write() throws IOException {
    SecretFile.replace(file(data), String.join("\n", "" + port, key, proof).getBytes(UTF_8));
  }

  SocketAddress toSocketAddress() throws IOException {
    return port == 0 ? socket(data) : onLoopback(port);
  }

  static InetSocketAddress onLoopback(int port) {
    return new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port);
  }

  /** Compares in constant time. */
  static boolean shows(Frame frame, String secret) {
    return frame.kind() == Frame.Kind.KEY
        && MessageDigest.isEqual(frame.body(), secret.getBytes(UTF_8));
  }

  /** Without the secrets. */
  @Override
  public String toString() {
    return file(data).toString();
  }
}
