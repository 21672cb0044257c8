package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;

/** Brings the copy of one repository up to date. Files whose content stays are not touched. */
final class CopyWriter {
  private static final String PLACEHOLDER = "grapevine run did not send this file\n";

  /** Git prints this as the name of the remote from which it failed to get a missing object. */
  private static final String PROMISOR = "grapevine run did not send this (see --git-history)";

  /**
   * @param sources the files outside the git directory that the copy depends on
   * @param submodules the paths of the index that are submodules
   */
  record Written(Set<Path> sources, Set<String> submodules) {}

  private final Repository repository;
  private final Map<String, String> environment;
  private final Path copy;
  private final Path scratch;
  private final Path packLists;
  private final Set<Path> needed = new HashSet<>();

  /**
   * @param home a locked directory for the copy and for what is remembered about it
   */
  CopyWriter(Repository repository, Map<String, String> environment, Path home) {
    this.repository = repository;
    this.environment = environment;
    copy = copyIn(home);
    scratch = home.resolve("scratch");
    packLists = home.resolve("packs");
  }

  static Path copyIn(Path home) {
    return home.resolve("copy");
  }

  Written write(UnsentPaths leftOut, boolean withHistory) throws IOException {
    deleteAllBut(Set.of(), scratch);
    Git git = new Git(repository.root(), environment, Files.createDirectories(scratch));
    try {
      String format = git.query("rev-parse", "--show-object-format");
      GitSettings settings = new GitSettings(repository, git, environment);
      Refs refs = new Refs(repository, git, withHistory);
      String config = formatSettings(format) + settings.allowed();
      Git isolated = isolate(git, config, refs);
      ObjectSelection objects =
          new ObjectSelection(repository.root(), isolated, refs, leftOut, withHistory);
      writeObjects(isolated, objects);
      writeIndex(isolated, objects.hiddenPaths);
      for (Map.Entry<String, String> file : refs.files.entrySet()) {
        put(file.getKey(), file.getValue());
      }
      put("config", config + copySettings(git, refs));
      put("info/exclude", settings.excludes());
      put("info/attributes", settings.attributes());
      put("info/global-attributes", settings.globalAttributes());
      put("info/sparse-checkout", settings.sparseCheckout());
      put(SentRefs.HEAD_ONLY, withHistory ? "" : "Only the current branch was sent.\n");
      put(SentRefs.SUBMODULES, String.join("\0", objects.submodules));
      for (String directory : List.of("objects/pack", "refs/heads", "refs/tags")) {
        Files.createDirectories(need(directory));
      }
      deleteAllBut(needed, copy);
      Set<Path> sources = new LinkedHashSet<>(settings.sources());
      for (String path : objects.leftOutPaths) {
        sources.add(repository.root().resolve(FileNames.toPath(path)));
      }
      return new Written(sources, objects.submodules);
    } finally {
      deleteAllBut(Set.of(), scratch);
    }
  }

  private static String formatSettings(String objectFormat) {
    return objectFormat.equals("sha256")
        ? GitSettings.line("core.repositoryformatversion", "1")
            + GitSettings.line("extensions.objectformat", objectFormat)
        : GitSettings.line("core.repositoryformatversion", "0");
  }

  private static String copySettings(Git git, Refs refs) throws IOException {
    // The length of short ids depends on the number of objects, and the copy has fewer.
    String shortId = refs.head.isEmpty() ? "" : git.query("rev-parse", "--short", refs.head);
    return (shortId.isEmpty() ? "" : GitSettings.line("core.abbrev", "" + shortId.length()))
        // Files keep size and mtime on their way, so the index stays valid if nothing else counts.
        + GitSettings.line("core.checkstat", "minimal")
        + GitSettings.line("core.trustctime", "false")
        + GitSettings.line("core.excludesfile", "/dev/null")
        + GitSettings.line("core.attributesfile", ".git/info/global-attributes")
        + GitSettings.line("extensions.partialclone", PROMISOR)
        + GitSettings.line("gc.auto", "0")
        + GitSettings.line("maintenance.auto", "false");
  }

  /**
   * Makes a temporary repository that borrows the objects and has a copy of the index. Git can read
   * the work tree there without running a filter, and cannot write to the user's repository.
   */
  private Git isolate(Git git, String config, Refs refs) throws IOException {
    Files.createDirectories(scratch.resolve("refs"));
    Files.createDirectories(scratch.resolve("objects/pack"));
    Path alternates =
        Files.createDirectories(scratch.resolve("objects/info")).resolve("alternates");
    Files.writeString(alternates, repository.common().resolve("objects") + "\n");
    Files.writeString(scratch.resolve("HEAD"), "ref: refs/heads/none\n");
    if (refs.files.containsKey("shallow")) {
      Files.writeString(scratch.resolve("shallow"), refs.files.get("shallow"));
    }
    String overrides =
        GitSettings.line("core.sparsecheckout", "false")
            + GitSettings.line("index.sparse", "false")
            + GitSettings.line("pack.compression", "1");
    Files.write(scratch.resolve("config"), FileNames.toBytes(config + overrides));
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(repository.own(), "{index,sharedindex.*}")) {
      for (Path file : files) {
        if (Files.isRegularFile(file, NOFOLLOW_LINKS)) {
          // The index keeps its mtime, by which git finds the entries that are racily clean.
          Files.copy(file, scratch.resolve(file.getFileName()), COPY_ATTRIBUTES);
        }
      }
    }
    return git.isolated(scratch);
  }

  /** Writes the index in its plainest form, without the caches that name untracked files. */
  private void writeIndex(Git isolated, Set<String> hiddenPaths) throws IOException {
    StringBuilder paths = new StringBuilder();
    hiddenPaths.forEach(path -> paths.append(path).append('\0'));
    isolated.runWith(
        paths.toString(),
        "update-index",
        "--no-split-index",
        "--no-untracked-cache",
        "--no-fsmonitor",
        "--clear-resolve-undo",
        "--force-write-index",
        "--skip-worktree",
        "-z",
        "--stdin");
    put("index", Files.readAllBytes(scratch.resolve("index")));
  }

  /**
   * A placeholder is a loose object with the id of a withheld blob and a line of explanation as its
   * content. Without it, {@code git diff} would fail for all files. Only {@code git fsck} minds.
   */
  private void writeObjects(Git isolated, ObjectSelection objects) throws IOException {
    GitPacks packs = new GitPacks(isolated, scratch, copy.resolve("objects/pack"), packLists);
    for (String name : packs.update(objects)) {
      need("objects/pack/" + name);
    }
    ByteArrayOutputStream placeholder = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(placeholder)) {
      out.write(("blob " + PLACEHOLDER.length() + "\0" + PLACEHOLDER).getBytes(US_ASCII));
    }
    for (String id : objects.placeholders) {
      put("objects/" + id.substring(0, 2) + "/" + id.substring(2), placeholder.toByteArray());
    }
  }

  private void put(String path, String text) throws IOException {
    if (!text.isBlank()) {
      put(path, FileNames.toBytes(text));
    }
  }

  private void put(String path, byte[] content) throws IOException {
    Path file = need(path);
    if (!Files.isRegularFile(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
      // The branch "a" may follow the branch "a/b", and the other way round.
      for (Path above = file; !above.equals(copy); above = above.resolveSibling("")) {
        if (above.equals(file) ? Files.isDirectory(above) : Files.isRegularFile(above)) {
          deleteAllBut(Set.of(), above);
        }
      }
      Files.createDirectories(file.resolveSibling(""));
      Disk.replace(file, content);
    }
  }

  /** Notes that a path and the directories above it belong to the copy. */
  private Path need(String path) throws IOException {
    Path file = copy.resolve(FileNames.toPath(path)).normalize();
    if (!file.startsWith(copy)) {
      throw new GitException("HEAD names no valid branch");
    }
    for (Path at = file; at.startsWith(copy); at = at.resolveSibling("")) {
      needed.add(at);
    }
    return file;
  }

  static void deleteAllBut(Set<Path> kept, Path top) throws IOException {
    if (Files.exists(top)) {
      try (Stream<Path> paths = Files.walk(top)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          if (!kept.contains(path)) {
            Disk.delete(path);
          }
        }
      }
    }
  }
}
