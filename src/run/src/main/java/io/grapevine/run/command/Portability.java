package io.grapevine.run.command;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.FileNames;
import io.grapevine.os.OperatingSystem;
import io.grapevine.os.Platform;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides to which platforms a run may go. A program that is called by its name, and a script, go
 * to any machine that has that program or the script's interpreter. The first of these rules that
 * applies restricts a run:
 *
 * <ol>
 *   <li>{@code --os} has the last word.
 *   <li>A binary that the run sends and starts needs the platform in its header.
 *   <li>A program such as {@code ./build.bat} or {@code .venv/bin/python} tells by its path.
 *   <li>A virtual environment or compiled files that {@code --with} sends need their platform.
 *   <li>A binary that a later word names, as in {@code sh -c './app | sort'}, needs its platform if
 *       such a machine lends. Otherwise the run goes elsewhere, since it may build the binary anew.
 * </ol>
 *
 * <p>Other compiled files only cause a warning, and make their platform the preferred one.
 */
final class Portability {
  private static final Set<String> SYSTEMS = Set.of("linux", "macos", "windows");
  private static final String SHELL_DELIMITERS = "[\\s;|&()<>'\"`]+";

  /** Gives the machines that lend. It is asked only if the run has compiled files. */
  interface Lenders {
    List<Lender> get() throws IOException;
  }

  private final Arguments arguments;
  private final Project project;
  private final RunSources sources;
  private final Lenders source;
  private @Nullable List<Lender> lenders;

  private final Map<String, Object> members = new LinkedHashMap<>();
  private CompiledFiles compiled = CompiledFiles.NONE;
  private String reason = "";

  /**
   * Examines a run.
   *
   * @param command that of its first item
   * @throws UsageException if it can run nowhere
   */
  Portability(
      Arguments arguments,
      List<String> command,
      Project project,
      RunSources sources,
      Lenders lenders)
      throws IOException {
    this.arguments = arguments;
    this.project = project;
    this.sources = sources;
    this.source = lenders;
    Set<String> paths = pathsIn(command);
    Set<String> names = new HashSet<>();
    paths.forEach(path -> names.add(FileNames.name(path)));
    CompiledFiles with = CompiledFiles.NONE;
    for (RunSources.Source one : sources.with()) {
      with = with.plus(inUse(CompiledFiles.among(one, names)));
    }
    compiled = inUse(CompiledFiles.among(sources.project(), names)).plus(with);

    if (arguments.has(RunOption.OS)) {
      members.putAll(named(arguments));
    } else {
      examineProgram(command.getFirst());
      if (!arguments.has(RunOption.IMAGE)) {
        examineWith(with);
        examineLaterWords(paths);
      }
    }
  }

  /**
   * The members of a payload for {@code --os}, which is {@code any}, a system, or a system with an
   * architecture such as {@code linux/arm64}.
   */
  static Map<String, String> named(Arguments arguments) throws UsageException {
    String text = arguments.value(RunOption.OS).orElse("any").toLowerCase(Locale.ROOT);
    String[] parts = text.split("/", 2);
    if (text.equals("any")) {
      return Map.of();
    } else if (!SYSTEMS.contains(parts[0]) || !text.matches("[a-z]+(/[a-z0-9_]{1,63})?")) {
      throw new UsageException(
          "--os takes linux, macos, windows or any, or a form like linux/arm64.");
    }
    return parts.length == 1
        ? Map.of("os", text)
        : Map.of("os", parts[0], "arch", Platform.of(parts[0], parts[1]).arch());
  }

  /** The parts of the arguments that a shell could start as a file. */
  private static Set<String> pathsIn(List<String> command) {
    Set<String> paths = new HashSet<>();
    Pattern delimiters = Pattern.compile(SHELL_DELIMITERS);
    for (String word : command) {
      if (word.indexOf('/') >= 0) {
        for (String part : delimiters.split(word, -1)) {
          if (part.indexOf('/') > 0 && FileHeader.mayBeCompiled(part, true)) {
            paths.add(part);
          }
        }
      }
    }
    return paths;
  }

  /** Drops the files that none of the machines can have built, such as a vendored DLL. */
  private CompiledFiles inUse(CompiledFiles files) throws IOException {
    List<Platform> unused = new ArrayList<>();
    for (Platform platform : files.distinct()) {
      if (!platform.runsOn(Platform.CURRENT) && !isLent(platform)) {
        unused.add(platform);
      }
    }
    return files.filter(platform -> !unused.contains(platform));
  }

  private boolean isLent(Platform platform) throws IOException {
    return lenders().stream().anyMatch(lender -> platform.runsOn(lender.platform()));
  }

  private List<Lender> lenders() throws IOException {
    lenders = lenders == null ? source.get() : lenders;
    return lenders;
  }

  private void examineProgram(String program) throws IOException {
    String path = program.replace('\\', '/');
    if (path.indexOf('/') < 0) {
      return;
    }
    FileHeader header = sentFile(program).map(FileHeader::of).orElse(new FileHeader(new byte[0]));
    Platform platform = header.platform().orElse(null);
    if (arguments.has(RunOption.IMAGE)) {
      if (platform != null) {
        requireInContainer(program, platform);
      }
    } else if (platform != null) {
      require(
          platform,
          "%s is built for %s. Let the command build it, and add --os any"
              .formatted(program, platform));
    } else if (header.interpreter().isPresent()) {
      requireInterpreter(program, header.interpreter().get());
    } else if (path.matches("(?is)(.*/)?\\.?venv/Scripts/.*")) {
      require(
          new Platform(OperatingSystem.WINDOWS, ""),
          "A virtual environment stays on its machine. For any system, write: uv run python");
    } else if (path.matches("(?is).*\\.ps1")) {
      throw new UsageException(
          "Name the program that reads this script: pwsh -File %s, or powershell -File %<s"
              .formatted(program));
    } else if (path.matches("(?is).*\\.(exe|bat|cmd)")) {
      require(new Platform(OperatingSystem.WINDOWS, ""), program + " needs Windows");
    } else if (path.matches("(?s)(.*/)?\\.?venv/bin/.*")) {
      members.put("os", "linux,macos");
      reason = "Windows has no " + program + ". For any system, write: uv run python";
    }
  }

  private void requireInContainer(String program, Platform platform) throws UsageException {
    if (platform.system() != OperatingSystem.LINUX) {
      throw new UsageException(
          "%s is built for %s, and a container is Linux. Let the command build it there."
              .formatted(program, platform));
    }
    require(platform, program + " is built for " + platform);
    members.remove("os");
  }

  /** One in the project is in the workspace, and not among the programs of the machine. */
  private void requireInterpreter(String script, String interpreter) {
    boolean setsPath =
        arguments.all(RunOption.ENV).stream().anyMatch(it -> it.matches("(?s)PATH(=.*)?"));
    if (interpreter.matches("[\\w.+-]{1,99}|/[\\w.+/-]{1,200}")
        && !interpreter.startsWith(project.root() + "/")
        && !setsPath
        && script.equals(arguments.operands().getFirst())) {
      // Windows has no /bin, and finds such an interpreter by its name.
      members.put("interpreter", interpreter.replaceFirst("^(/usr)?/bin/", ""));
      reason = "The first line of %s names %s".formatted(script, interpreter);
    }
  }

  /** The file here that the run sends to the place of a program, through any symlinks. */
  private Optional<Path> sentFile(String program) throws IOException {
    String place = ItemFiles.fromRoot(project, program).orElse("");
    Path here = project.root().resolve(FileNames.toPath(place));
    Path real = Files.exists(here) ? here.toRealPath() : here;
    String target =
        real.startsWith(project.root()) ? FileNames.of(project.root().relativize(real)) : place;
    List<RunSources.Source> all = new ArrayList<>(sources.with());
    all.add(sources.project());
    for (RunSources.Source one : all) {
      for (Listing.Found file : one.listing().files()) {
        if (FileNames.join(one.base(), file.path()).equals(target)) {
          return Optional.of(file.root().resolve(FileNames.toPath(file.place())));
        }
      }
    }
    return Optional.empty();
  }

  private void examineWith(CompiledFiles with) {
    String advice = "Let the command make its own, or add --os any";
    if (with.distinct().size() == 1) {
      Platform platform = with.distinct().getFirst();
      String file = project.fromHere(with.platforms().keySet().iterator().next());
      require(
          platform, "--with sends %s, which is built for %s. %s".formatted(file, platform, advice));
    }
    for (RunSources.Source one : sources.with()) {
      if (Files.exists(one.real().resolve("pyvenv.cfg"))) {
        require(Platform.CURRENT, "--with sends a virtual environment of this machine. " + advice);
      }
    }
  }

  private void examineLaterWords(Set<String> paths) throws IOException {
    if (compiled.platforms().isEmpty() || arguments.has(RunOption.ON)) {
      return;
    }
    for (String path : paths) {
      Platform platform = compiled.platforms().get(ItemFiles.fromRoot(project, path).orElse(""));
      if (platform != null && isLent(platform)) {
        require(
            platform,
            "%s is built for %s. If that does not matter, add --os any".formatted(path, platform));
      }
    }
  }

  /** The first restriction counts. */
  private void require(Platform platform, String why) {
    if (members.putIfAbsent("os", platform.os()) == null) {
      reason = why;
      if (!platform.arch().isEmpty()) {
        members.put("arch", platform.arch());
      }
    }
  }

  /** The members of the payload that say what the machine must be or have. */
  Map<String, Object> members() {
    return members;
  }

  /** Why the run is restricted, for when no machine can take it; empty if it is not. */
  String reason() {
    return reason;
  }

  CompiledFiles compiled() {
    return compiled;
  }

  /** The soft requirements for the platform of the compiled files, or else for this machine's. */
  List<Map<String, String>> preferences() {
    List<Platform> built = compiled.distinct();
    Platform wanted = built.size() == 1 ? built.getFirst() : Platform.CURRENT;
    List<Map<String, String>> soft = new ArrayList<>();
    if (!members.containsKey("os") && !arguments.has(RunOption.IMAGE)) {
      soft.add(Map.of("attribute", "os", "is", "EQUALS", "value", wanted.os()));
    }
    if (!members.containsKey("arch") && !wanted.arch().isEmpty()) {
      soft.add(Map.of("attribute", "arch", "is", "EQUALS", "value", wanted.arch()));
    }
    return soft;
  }

  /**
   * The warnings for all machines that may get the run, for one whose start no terminal shows.
   *
   * @param workers the peer ids of the only machines that may have it; empty for any
   */
  List<String> warnings(List<String> workers) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Lender lender : compiled.platforms().isEmpty() ? List.<Lender>of() : lenders()) {
      Platform there = lender.platform();
      if ((workers.isEmpty() || workers.contains(lender.peerId()))
          && members.getOrDefault("os", there.os()).toString().contains(there.os())
          && members.getOrDefault("arch", there.arch()).equals(there.arch())) {
        Platform seen = lender.platform(arguments.has(RunOption.IMAGE));
        lines.addAll(compiled.warnings(lender.name(), seen, project));
      }
    }
    return lines;
  }

  /** What to write in place of a program that no machine has, if its name is a likely cause. */
  static String adviceOnName(String program, Path folder) {
    if (!program.matches("[\\w.+-]+")) {
      return "";
    } else if (Files.isRegularFile(folder.resolve(program))) {
      return "For the file in this folder, write ./" + program;
    } else if (program.toLowerCase(Locale.ROOT).endsWith(".exe")) {
      return "Only Windows has that name. Leave .exe out";
    }
    return switch (program) {
      case "python", "py" -> "Linux and macOS call it python3, and uv run python works everywhere";
      case "cmd", "powershell" -> "Only Windows has it. On Linux and macOS, write sh -c '…'";
      default -> "";
    };
  }
}
