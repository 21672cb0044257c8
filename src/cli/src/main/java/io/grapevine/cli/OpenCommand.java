package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Terminal;
import io.grapevine.files.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/** Prints a login link for the web UI, and opens it in a browser. */
@Command(name = "open", description = "Open the web UI in a browser.")
record OpenCommand(Terminal terminal, PeerClient peer) implements Callable<Integer> {
  @Override
  public Integer call() throws IOException {
    String fragment = peer.call("POST", "/session/links").path("fragment").asString("");
    if (!fragment.matches("(#login=[\\w~]+)?")) {
      throw new IOException("The peer did not respond with a link. Check its address.");
    }
    String link = peer.url() + "/" + fragment;
    terminal.print(link);
    if (!fragment.isEmpty()) {
      terminal.note("The link works once, and expires in ten minutes.");
    }
    boolean isMac = OperatingSystem.MACOS.isCurrent();
    boolean hasScreen =
        isMac
            || terminal
                .variable("DISPLAY")
                .or(() -> terminal.variable("WAYLAND_DISPLAY"))
                .isPresent();
    if (terminal.isInteractive() && hasScreen) {
      startBrowser(isMac ? "open" : "xdg-open", link);
    }
    return ExitCode.OK;
  }

  /**
   * Opens the link through a private HTML file that redirects to it, as Jupyter does. If the link
   * were a command line argument, other users could read it and log in first.
   */
  private void startBrowser(String program, String link) {
    Path file = terminal.stateFolder().resolve("open.html");
    String page =
        "<!DOCTYPE html><meta http-equiv=\"refresh\" content=\"0;url=%s\">".formatted(link);
    try {
      PrivateFiles.createDirectoryOf(file);
      SecretFile.replace(file, page.getBytes(UTF_8));
      new ProcessBuilder(program, file.toString())
          .redirectOutput(Redirect.DISCARD)
          .redirectError(Redirect.DISCARD)
          .start();
    } catch (IOException _) {
      terminal.note("No browser could be started. Open the link yourself.");
    }
  }
}
