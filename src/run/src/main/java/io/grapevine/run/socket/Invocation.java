package io.grapevine.run.socket;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.files.FileNames;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a client tells the peer about its process. On the socket it is a list of {@code name=value},
 * each ended by NUL, so that arguments and variables arrive byte for byte. In memory, such bytes
 * have the form of {@link FileNames#fromBytes}.
 *
 * @param id is random, and the same when the client repeats its request
 * @param bookmark the last one that the client was given; empty in the first request
 * @param build tells the client's jar from others; empty if the client has none
 * @param directory where the client stands; empty if that was deleted
 * @param inode the device and the inode of that directory, as in "2049:131"
 * @param umask in four octal digits; empty if the client does not know it
 */
public record Invocation(
    String id,
    String bookmark,
    String build,
    List<String> arguments,
    Map<String, String> environment,
    String directory,
    String inode,
    String umask,
    WindowSize window,
    Set<Trait> traits) {

  /** What else can be true of a client. */
  public enum Trait {
    /** It may write to its directory. */
    MAY_WRITE,
    /** Its stdin is a terminal, which it can make raw. */
    STDIN_TERMINAL,
    STDOUT_TERMINAL,
    STDERR_TERMINAL,
    /** A person reads its stderr, and can answer questions. */
    INTERACTIVE,
    /** Its stdin is /dev/null, as under cron and in most CI systems. */
    STDIN_NULL,
    /** Its stdout and stderr lead to one place, as after {@code 2>&1}. */
    SHARED_OUTPUT,
    /** It can start the Java program for what the peer does not serve. */
    HAS_JAVA
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  /** The size of the jar of this process, which two builds hardly ever share; empty without one. */
  static String ownBuild() {
    return Installer.jar().map(jar -> Long.toString(jar.toFile().length())).orElse("");
  }

  /** The device and the inode of a directory as this process sees it. */
  static String inodeOf(Path directory) throws IOException {
    Map<String, Object> found = Files.readAttributes(directory, "unix:dev,ino");
    return Stream.of("dev", "ino")
        .map(name -> Long.toUnsignedString((Long) Objects.requireNonNull(found.get(name))))
        .collect(Collectors.joining(":"));
  }

  /** The client's directory as a path of this process. */
  public Path folder() throws IOException {
    return FileNames.toPath(directory);
  }

  /**
   * Makes sure that the peer would read and write the files that the client itself could.
   *
   * @throws CommandException if the two see the directory differently, as from inside a container
   */
  public void requireSameDirectory() throws IOException {
    Path folder = folder();
    if (directory.isEmpty()) {
      throw new CommandException("The current directory was deleted. Change into another one.");
    }
    try {
      if (Files.isDirectory(folder) && inodeOf(folder).equals(inode)) {
        // Opening it shows whether the system lets this peer read it.
        try (var _ = Files.newDirectoryStream(folder)) {
          if (Files.isWritable(folder) == has(Trait.MAY_WRITE)) {
            return;
          }
        }
      }
    } catch (FileSystemException denied) {
      throw new CommandException(
          "Your peer may not read %s. %s"
              .formatted(
                  folder,
                  OperatingSystem.MACOS.isCurrent()
                      ? "Allow it in System Settings, Privacy & Security, Full Disk Access, for "
                          + Installer.java()
                      : "Check its permissions. After you have joined a group, run grapevine stop"
                          + " and grapevine start."));
    }
    throw new CommandException(
        "Your peer does not see %s as this command does, as happens in a container or a sandbox. Run the command outside, or start a peer of its own there: grapevine start"
            .formatted(folder));
  }

  Invocation withBookmark(String next) {
    return new Invocation(
        id, next, build, arguments, environment, directory, inode, umask, window, traits);
  }

  Frame toFrame() {
    List<String> fields =
        new ArrayList<>(List.of("id=" + id, "bookmark=" + bookmark, "build=" + build));
    fields.addAll(
        List.of("directory=" + directory, "inode=" + inode, "umask=" + umask, "window=" + window));
    arguments.forEach(word -> fields.add("argument=" + word));
    environment.forEach((name, value) -> fields.add("variable=" + name + "=" + value));
    traits.forEach(trait -> fields.add("trait=" + trait));
    return new Frame(Frame.Kind.REQUEST, FileNames.toBytes(String.join("\0", fields) + "\0"));
  }

  /** Ignores what it does not know, so that a client of another build can be told so. */
  static Invocation of(Frame request) {
    Map<String, String> single = new HashMap<>();
    List<String> arguments = new ArrayList<>();
    Map<String, String> environment = new TreeMap<>();
    Set<Trait> traits = EnumSet.noneOf(Trait.class);
    for (String field : FileNames.fromBytes(request.body()).split("\0", -1)) {
      Map.Entry<String, String> pair = split(field);
      switch (pair.getKey()) {
        case "argument" -> arguments.add(pair.getValue());
        case "variable" -> {
          Map.Entry<String, String> variable = split(pair.getValue());
          environment.putIfAbsent(variable.getKey(), variable.getValue());
        }
        case "trait" ->
            Stream.of(Trait.values())
                .filter(it -> it.name().equals(pair.getValue()))
                .forEach(traits::add);
        default -> single.put(pair.getKey(), pair.getValue());
      }
    }
    return new Invocation(
        single.getOrDefault("id", ""),
        single.getOrDefault("bookmark", ""),
        single.getOrDefault("build", ""),
        arguments,
        environment,
        single.getOrDefault("directory", ""),
        single.getOrDefault("inode", ""),
        single.getOrDefault("umask", ""),
        WindowSize.parse(single.getOrDefault("window", "")).orElse(WindowSize.DEFAULT),
        traits);
  }

  private static Map.Entry<String, String> split(String assignment) {
    String[] parts = assignment.split("=", 2);
    return Map.entry(parts[0], parts.length > 1 ? parts[1] : "");
  }

  /** Without arguments and variables, which may be secret. */
  @Override
  public String toString() {
    return "a command in " + directory;
  }
}
