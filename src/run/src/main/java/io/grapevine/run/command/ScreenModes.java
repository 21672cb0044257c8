package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The modes that a remote program has switched on this terminal with its output. A program that is
 * killed, or whose machine is lost, would leave the user on the alternate screen, without a cursor,
 * and with a mouse that types.
 *
 * @see <a href="https://invisible-island.net/xterm/ctlseqs/ctlseqs.html">DECSET and DECRST</a>
 */
final class ScreenModes {
  private static final Pattern SWITCH = Pattern.compile("\033\\[\\?([0-9;]{1,40})([hl])");
  private static final int SWITCH_LENGTH_MAX = 44;

  /** Cursor keys, alternate screens, reports of mouse and focus, and bracketed paste. */
  private static final Set<String> USUALLY_OFF =
      Set.of("1", "47", "1047", "1049", "1000", "1002", "1003", "1004", "1006", "2004");

  /** Line wrap and the cursor. */
  private static final Set<String> USUALLY_ON = Set.of("7", "25");

  private final Set<String> changed = new TreeSet<>();

  /** The end of the output so far, in which a sequence may have begun. */
  private String tail = "";

  synchronized void observe(byte[] output, int offset, int length) {
    String text = tail + new String(output, offset, length, ISO_8859_1);
    int end = 0;
    for (Matcher found = SWITCH.matcher(text); found.find(); end = found.end()) {
      Set<String> unusual = found.group(2).equals("h") ? USUALLY_OFF : USUALLY_ON;
      for (String mode : found.group(1).split(";", -1)) {
        if (unusual.contains(mode)) {
          changed.add(mode);
        } else {
          changed.remove(mode);
        }
      }
    }
    tail = text.substring(Math.max(end, text.length() - SWITCH_LENGTH_MAX));
  }

  /** Forgets the changes, and returns the output that undoes them; empty if there are none. */
  synchronized String reset() {
    String undo =
        changed.stream()
            .map(mode -> "\033[?" + mode + (USUALLY_ON.contains(mode) ? "h" : "l"))
            .collect(Collectors.joining());
    changed.clear();
    return undo.isEmpty() ? "" : undo + "\033[m";
  }
}
