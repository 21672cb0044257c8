package io.grapevine.cli.slots;

import java.nio.file.Path;
import java.util.List;

/**
 * What a worker's slots run. Everything that depends on the tasks' language is here.
 *
 * @param language its name, for messages
 * @param command starts a slot, given the path of its socket as a further argument
 * @param extensions those of the source files, with their dots
 * @param advice what to check if the interpreter lacks a library
 * @param folder the project's folder, in which slots run
 * @param only the tasks to serve; empty for all
 */
public record TaskProgram(
    String language,
    List<String> command,
    List<String> extensions,
    String advice,
    Path folder,
    List<String> modules,
    List<String> only) {

  /**
   * Moves the project's folder to the end of {@code sys.path}, so that its modules cannot shadow
   * those that Grapevine imports.
   */
  private static final String PYTHON_START =
      "import os, sys; sys.path.sort(key=lambda it: os.path.abspath(it) == os.getcwd()); from"
          + " grapevine._slot import main; main()";

  public static TaskProgram python(
      String interpreter, Path folder, List<String> modules, List<String> only) {
    return new TaskProgram(
        "Python",
        List.of(interpreter, "-u", "-X", "faulthandler", "-c", PYTHON_START),
        List.of(".py"),
        "The tasks did not start with %s. That interpreter needs this version of the package grapevine-client, and all of the tasks' dependencies. Set GRAPEVINE_PYTHON to use another interpreter."
            .formatted(interpreter),
        folder,
        modules,
        only);
  }

  /** The modules that are given as files, not by name. */
  public List<Path> files() {
    return modules.stream().filter(this::isSource).map(folder::resolve).toList();
  }

  boolean isSource(String fileName) {
    return extensions.stream().anyMatch(fileName::endsWith);
  }
}
