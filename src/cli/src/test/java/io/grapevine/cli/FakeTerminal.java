package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.common.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/** A user whose commands print into memory, and whose peers are only noted instead of started. */
public final class FakeTerminal {
  public final Map<String, String> environment = new HashMap<>();
  public final List<List<String>> starts = new ArrayList<>();
  Path folder;
  public String input = "";
  boolean isInteractive;
  boolean showsProgress;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  public FakeTerminal(Path home) {
    environment.put("HOME", home.toString());
    folder = home;
  }

  public int run(String... arguments) {
    out.reset();
    err.reset();
    return command().run(arguments);
  }

  public CommandLine commandLine() {
    return command().commandLine();
  }

  private GrapevineCommand command() {
    return new GrapevineCommand(
        new Terminal(
            environment,
            folder,
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            isInteractive,
            showsProgress),
        (settings, _) -> {
          starts.add(List.of(settings));
          return () -> {};
        });
  }

  public String out() {
    return out.toString(UTF_8);
  }

  public String err() {
    return err.toString(UTF_8);
  }
}
