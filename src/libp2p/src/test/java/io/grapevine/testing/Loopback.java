package io.grapevine.testing;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;

/** Linux answers on all of 127.0.0.0/8, whereas macOS and the BSDs have only 127.0.0.1. */
public final class Loopback {
  private Loopback() {}

  /** Returns a further loopback address, and skips the test if this machine lacks it. */
  public static InetAddress assumeAddress(String literal) throws IOException {
    try (ServerSocket trial = new ServerSocket(0, 1, InetAddress.ofLiteral(literal))) {
      return trial.getInetAddress();
    } catch (BindException _) {
      return abort("this machine lacks the loopback address " + literal);
    }
  }
}
