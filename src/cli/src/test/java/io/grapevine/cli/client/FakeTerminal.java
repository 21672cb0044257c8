package io.grapevine.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A user with a home folder, whose commands print into memory. */
public final class FakeTerminal {
  public final Map<String, String> environment = new HashMap<>();
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream errors = new ByteArrayOutputStream();

  public FakeTerminal(Path home) {
    environment.put("HOME", home.toString());
  }

  public Terminal in(Path folder) {
    return in(folder, "");
  }

  public Terminal in(Path folder, String input) {
    out.reset();
    errors.reset();
    return new Terminal(
        environment,
        folder,
        new ByteArrayInputStream(input.getBytes(UTF_8)),
        new PrintStream(out, true, UTF_8),
        new PrintStream(errors, true, UTF_8),
        false);
  }

  public String out() {
    return out.toString(UTF_8);
  }

  public String errors() {
    return errors.toString(UTF_8);
  }
}
