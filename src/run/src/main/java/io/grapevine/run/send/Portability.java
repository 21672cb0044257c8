package io.grapevine.run.send;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.FileNames;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.os.Platform;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.rules.Project;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides to which platforms a run may go. It prefers machines with the system and processor type
 * of this one. If its first word is a file that it sends, that file decides: a script goes to any
 * machine with its interpreter, and anything else only to machines like this one. The options
 * {@code --os} and {@code --on} override that. No other file is examined.
 */
public final class Portability {

  /** The most bytes of a {@code #!} line that Linux reads. */
  private static final int FIRST_LINE_MAX = 256;

  private final Arguments arguments;
  private final Project project;
  private final Map<String, Object> members = new LinkedHashMap<>();
  private String reason = "";

  /**
   * Examines a run.
   *
   * @param program the first word of its command
   * @throws UsageException if {@code --os} has a wrong value
   */
  public Portability(Arguments arguments, String program, Project project, RunSources sources)
      throws IOException {
    this.arguments = arguments;
    this.project = project;
    boolean isPath = program.contains("/") || program.contains("\\");
    if (arguments.has(RunOption.OS)) {
      members.putAll(RunRequest.platform(arguments));
    } else if (isPath && !arguments.has(RunOption.ON)) {
      Optional<Path> file = sentFile(program, sources);
      if (file.isPresent()) {
        examine(program, firstLine(file.get()));
      }
    }
  }

  private static String firstLine(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(FIRST_LINE_MAX), ISO_8859_1).split("[\r\n\0]", 2)[0];
    }
  }

  private void examine(String program, String firstLine) {
    // A container brings its own system and interpreters.
    boolean isInContainer = arguments.has(RunOption.IMAGE);
    if (!firstLine.startsWith("#!")) {
      if (!isInContainer) {
        members.put("os", Platform.CURRENT.os());
      }
      members.put("arch", Platform.CURRENT.arch());
      reason =
          "%s is not a script, so it runs only on %s. For another system, add --os"
              .formatted(program, Platform.CURRENT);
    } else if (!isInContainer) {
      requireInterpreter(program, interpreter(firstLine));
    }
  }

  /**
   * The program that a {@code #!} line names, also behind {@code env}; empty if that is unclear.
   */
  private static String interpreter(String firstLine) {
    String[] words = firstLine.substring(2).strip().split("\\s+", -1);
    if (!words[0].endsWith("/env")) {
      return words[0];
    }
    // Other options and assignments can change where env looks.
    int at = words.length > 1 && words[1].equals("-S") ? 2 : 1;
    return at < words.length && words[at].matches("[\\w/][\\w./+-]*") ? words[at] : "";
  }

  /** One in the project is in the workspace, and not among the programs of the machine. */
  private void requireInterpreter(String script, String interpreter) {
    if (interpreter.matches("[\\w.+-]{1,99}|/[\\w.+/-]{1,200}")
        && !interpreter.startsWith(project.root() + "/")
        && script.equals(arguments.operands().getFirst())) {
      // Systems differ in what they have in /bin and /usr/bin, so the name alone is required.
      members.put("interpreter", interpreter.replaceFirst("^(/usr)?/bin/", ""));
      reason = "The first line of %s names %s".formatted(script, interpreter);
    }
  }

  /** The file here that the run sends to the place of a program, through any symlinks. */
  private Optional<Path> sentFile(String program, RunSources sources) throws IOException {
    String place = project.pathNamedBy(program).orElse("");
    Path here = project.root().resolve(FileNames.toPath(place));
    Path real = Files.exists(here) ? here.toRealPath() : here;
    String target =
        real.startsWith(project.root()) ? FileNames.of(project.root().relativize(real)) : place;
    List<RunSources.Source> all = new ArrayList<>(sources.with());
    all.add(sources.project());
    for (RunSources.Source one : all) {
      for (FolderScan.Found file : one.listing().files()) {
        if (FileNames.join(one.base(), file.path()).equals(target)) {
          return Optional.of(file.file());
        }
      }
    }
    return Optional.empty();
  }

  /** The members of the payload that say what the machine must be or have. */
  public Map<String, Object> members() {
    return members;
  }

  /** Why the run is restricted, for when no machine can take it; empty if it is not. */
  public String reason() {
    return reason;
  }

  /** The soft requirements for the platform of this machine. */
  public List<Requirement> preferences() {
    List<Requirement> soft = new ArrayList<>();
    if (!members.containsKey("os") && !arguments.has(RunOption.IMAGE)) {
      soft.add(new Requirement("os", Comparison.EQUALS, Platform.CURRENT.os()));
    }
    if (!members.containsKey("arch")) {
      soft.add(new Requirement("arch", Comparison.EQUALS, Platform.CURRENT.arch()));
    }
    return soft;
  }
}
