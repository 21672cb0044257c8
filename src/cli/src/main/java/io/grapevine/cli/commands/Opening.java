package io.grapevine.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;

/** The command {@code open}: prints a login link for the page, and starts a browser with it. */
final class Opening {
  private Opening() {}

  static void open(PeerClient peer, Terminal terminal) throws IOException {
    String fragment = peer.call("POST", "/api/v1/session/links").path("fragment").asString("");
    String link = peer.service() + "/" + fragment;
    if (!fragment.matches("(#login=[\\w~]+)?")) {
      throw new CommandException("The peer did not answer with a link. Check its address.");
    }
    terminal.out().println(link);
    terminal.json().line("link").with("url", link).print();
    if (!fragment.isEmpty()) {
      terminal.say("the link works once, for ten minutes");
    }
    boolean hasScreen =
        terminal.variable("DISPLAY").or(() -> terminal.variable("WAYLAND_DISPLAY")).isPresent();
    String program = OperatingSystem.MACOS.isCurrent() ? "open" : hasScreen ? "xdg-open" : "";
    if (terminal.isInteractive() && !program.isEmpty()) {
      startBrowser(program, link, terminal);
    }
  }

  /**
   * Other users can read the arguments of a browser, and could use the link first. So the browser
   * gets a private file that redirects to it, as with Jupyter.
   */
  private static void startBrowser(String program, String link, Terminal terminal) {
    Path file = terminal.cache().resolve("open.html");
    String page =
        "<!DOCTYPE html><meta http-equiv=\"refresh\" content=\"0;url=%s\">".formatted(link);
    try {
      PrivateFiles.createDirectoryOf(file);
      SecretFile.replace(file, page.getBytes(UTF_8));
      new ProcessBuilder(program, file.toString())
          .redirectOutput(Redirect.DISCARD)
          .redirectError(Redirect.DISCARD)
          .start();
    } catch (IOException noBrowser) {
      terminal.say("no browser could be started; open the link yourself");
    }
  }
}
