package io.grapevine.run.receive;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.rules.FileRules;
import java.util.List;
import java.util.Set;

/**
 * Recognises files that act by themselves: a shell, an editor, a hook manager or a coding agent
 * runs or obeys them as soon as the user enters the directory, opens it or commits. A hostile
 * worker would use them to run code here, so each one that comes back is named.
 */
final class ActiveFiles {
  /** Files, and directories with all that is in them. */
  private static final Set<String> NAMES =
      Set.of(
          """
          .envrc .env .autoenv .autoenv.zsh .tool-versions .mise .mise.toml mise.toml \
          .mise.local.toml mise.local.toml .rtx.toml .rvmrc rust-toolchain rust-toolchain.toml \
          .bashrc .bash_profile .bash_login .bash_logout .profile .zshrc .zshenv .zprofile .ssh \
          .config .vscode .idea .run .zed .fleet .helix .devcontainer .devcontainer.json \
          .dir-locals.el .exrc .vimrc .lvimrc .nvimrc .nvim.lua .lazy.lua \
          .husky .huskyrc .githooks .git-hooks .pre-commit-config.yaml .pre-commit-config.yml \
          prek.toml .lefthook .overcommit.yml .gitattributes .gitmodules .gitconfig .lfsconfig .hg \
          .github .gitlab-ci.yml .circleci .cargo .mvn .yarn .yarnrc .yarnrc.yml .npmrc \
          .pnpmfile.cjs .gdbinit .lldbinit .rprofile .renviron sitecustomize.py usercustomize.py \
          .claude claude.md agents.md gemini.md .codex .cursor .cursorrules .gemini .mcp.json\
          """
              .split(" "));

  private static final List<String> PREFIXES =
      List.of("lefthook.", ".lefthook.", "lefthook-local.", ".lintstagedrc", ".simple-git-hooks.");

  private static final List<String> SUFFIXES =
      List.of(".code-workspace", ".sublime-project", ".desktop");

  private ActiveFiles() {}

  /** The paths of such files and symlinks among the changes. A deletion starts nothing. */
  static List<String> among(List<Tree.Change> changes) {
    return changes.stream()
        .filter(change -> change.after() != null && change.after().type() != Tree.Type.FOLDER)
        .filter(change -> !MergeReport.isOnlyTouched(change))
        .map(Tree.Change::path)
        .filter(ActiveFiles::isActive)
        .toList();
  }

  static boolean isActive(String path) {
    // Git takes any directory with a HEAD for a repository, and runs what its config names.
    if (FileRules.fold(FileNames.name(path)).equals("head")) {
      return true;
    }
    for (String spelled : path.split("/", -1)) {
      String name = FileRules.fold(spelled);
      if (NAMES.contains(name)
          || PREFIXES.stream().anyMatch(name::startsWith)
          || SUFFIXES.stream().anyMatch(name::endsWith)) {
        return true;
      }
    }
    return false;
  }

  /** The line that names them all. A long path is cut in the middle, so that its name shows. */
  static String warning(List<String> paths) {
    List<String> names =
        paths.stream()
            .map(
                path ->
                    path.length() <= 150
                        ? path
                        : path.substring(0, 50) + "…" + path.substring(path.length() - 99))
            .map(FileNames::printable)
            .toList();
    return "review these files, since your tools may run them automatically: "
        + String.join(", ", names);
  }
}
