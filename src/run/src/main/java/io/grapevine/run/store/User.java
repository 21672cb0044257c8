package io.grapevine.run.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * What a run needs to know of the process that has asked for it. No program on this machine is
 * started with these variables, because that process may be in a sandbox.
 *
 * @param environment the variables that lead to the user's files, and the locale. It is stored, so
 *     it has no others, which could be secret
 * @param umask in four octal digits; empty if the system has none
 */
public record User(Map<String, String> environment, String umask) {
  private static final Pattern KEPT =
      Pattern.compile(
          "HOME|TZ|LANG|LANGUAGE|LC_\\w+|XDG_\\w+_HOME"
              + "|(?i:SystemRoot|USERPROFILE|USERDOMAIN|(LOCAL)?APPDATA|TE?MP)");

  public User {
    environment = new TreeMap<>(environment);
    environment.keySet().removeIf(KEPT.asMatchPredicate().negate());
  }

  /** Surroundings without streams, by which to find the user's folders. */
  public Terminal terminal() {
    PrintStream none = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    return new Terminal(
        environment, Path.of("/"), InputStream.nullInputStream(), none, none, false);
  }

  /** Gives a new file or folder the mode that it would have if the user had created it. */
  public void applyUmask(Path path) {
    if (umask.isEmpty()) {
      return;
    }
    int mode = (Files.isDirectory(path) ? 0777 : 0666) & ~Integer.parseInt(umask, 8);
    try {
      int present = (int) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
      if ((present & 0777) != mode) {
        Files.setAttribute(path, "unix:mode", (present & 07000) | mode, LinkOption.NOFOLLOW_LINKS);
      }
    } catch (IOException withoutModes) {
      // Such a disk shows the same mode for all files.
    }
  }
}
