package io.grapevine.run.rules;

import io.grapevine.files.FileNames;
import io.grapevine.run.rules.IgnoreRules.Match;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rules that hold for the entries of one folder. A walk derives the scope of each folder from
 * that of its parent, so that judging an entry never looks at the folders above it again.
 *
 * @param path of the folder, relative to the root
 * @param name the last name of the path, {@linkplain FileRules#fold folded}
 * @param ignore the lines that apply to its entries
 * @param has tells whether the folder has an entry of a name
 * @param isCache whether the folder is, or is in, a cache by its name, a marker or a line
 * @param isSecret whether the folder is, or is in, a folder of secrets such as {@code .ssh}
 * @param packagesDepth the number of names in the path of the outermost folder of installed
 *     packages, such as {@code node_modules}, that this folder is or is in; else 0
 */
record Scope(
    String path,
    String name,
    IgnoreRules ignore,
    Predicate<String> has,
    boolean isCache,
    boolean isSecret,
    int packagesDepth) {

  private static final Set<String> PACKAGES =
      Set.of("node_modules", ".venv", ".tox", ".nox", ".pixi", ".pnpm-store", ".terraform");

  private static final Set<String> CACHES =
      Set.of(
          "__pycache__",
          ".pytest_cache",
          ".mypy_cache",
          ".ruff_cache",
          ".gradle",
          ".direnv",
          ".dart_tool",
          ".parcel-cache",
          ".turbo",
          ".stack-work",
          ".zig-cache");

  /** The scope of the root of a walk, which is never a cache or a secret itself. */
  static Scope top(Path root, Predicate<String> has) {
    String name = FileRules.fold(String.valueOf(root.getFileName()));
    return new Scope("", name, IgnoreRules.NONE, has, false, false, 0);
  }

  Scope with(IgnoreRules rules) {
    return new Scope(path, name, rules, has, isCache, isSecret, packagesDepth);
  }

  /** Whether a file or a symlink of this folder is a cache. */
  boolean isCacheFile(String file) {
    return isCache || ignore.match(file, false) == Match.EXCLUDED;
  }

  /** Whether a file or a symlink of this folder is a secret by its folded name. */
  boolean isSecretFile(String foldedName) {
    return isSecret || Secrets.isSecret(name, foldedName, false);
  }

  /**
   * Returns the scope of a subfolder, without the lines of its own {@code .grapevineignore}.
   *
   * @param folder its path from the root
   * @param contains tells whether it has an entry of a name
   * @param hasSources tells whether a folder has files that were sent or that git tracks. A marker
   *     does not make such a folder a cache, as after {@code cmake .}
   */
  Scope enter(String folder, Predicate<String> contains, Predicate<String> hasSources) {
    String inner = FileRules.fold(FileNames.name(folder));
    Match match = ignore.match(folder, true);
    boolean isEnvironment = contains.test("pyvenv.cfg") || contains.test("conda-meta");
    boolean isMarked =
        isEnvironment
            || contains.test("CACHEDIR.TAG")
            || contains.test(Selection.CACHE_MARKER)
            || (contains.test("CMakeCache.txt") && !contains.test("CMakeLists.txt"));
    boolean isKnown =
        match != Match.INCLUDED_BY_NAME
            && (PACKAGES.contains(inner)
                || CACHES.contains(inner)
                || isBuildFolder(inner)
                || (isMarked && !hasSources.test(folder)));
    boolean startsPackages =
        packagesDepth == 0 && isKnown && (isEnvironment || PACKAGES.contains(inner));
    return new Scope(
        folder,
        inner,
        ignore,
        contains,
        isCache || isKnown || match == Match.EXCLUDED,
        // A virtual environment is often named .env.
        isSecret || (Secrets.isSecret(name, inner, true) && !(isKnown && inner.startsWith(".env"))),
        startsPackages ? folder.split("/", -1).length : packagesDepth);
  }

  private boolean isBuildFolder(String inner) {
    return switch (inner) {
      case "target" -> has.test("pom.xml") || has.test("Cargo.toml") || has.test("build.sbt");
      case "build" ->
          has.test("build.gradle")
              || has.test("build.gradle.kts")
              || has.test("settings.gradle")
              || has.test("settings.gradle.kts");
      default -> false;
    };
  }
}
