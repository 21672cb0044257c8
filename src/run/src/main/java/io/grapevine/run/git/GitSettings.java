package io.grapevine.run.git;

import io.grapevine.os.BaseDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The part of the user's git configuration that changes git's answers, from all its scopes. It is
 * chosen by an allow-list, so that no credential and no name of a program gets into the copy.
 */
final class GitSettings {
  private static final Pattern ALLOWED =
      Pattern.compile(
          """
          core\\.(filemode|autocrlf|eol|safecrlf|symlinks|ignorecase|precomposeunicode|quotepath
                 |whitespace|sparsecheckout|sparsecheckoutcone)
          |(user|author|committer)\\.(name|email)
          |(status|i18n|versionsort|advice)\\.\\w+
          |diff\\.(algorithm|context|interhunkcontext|indentheuristic|mnemonicprefix|noprefix
                  |relative|renames|renamelimit|ignoresubmodules)
          |log\\.(date|decorate|abbrevcommit|mailmap)
          |format\\.pretty|tag\\.sort|init\\.defaultbranch|index\\.sparse
          |branch\\..+\\.merge|remote\\..+\\.fetch|submodule\\.(.+\\.)?(active|ignore)
          """,
          Pattern.COMMENTS);

  private static final Pattern URL_KEY =
      Pattern.compile("(remote|submodule)\\..+\\.url|branch\\..+\\.remote");

  /** A URL, path or name with no room for a token: it has no query, and no user but "git". */
  private static final Pattern PLAIN_URL = Pattern.compile("(ssh://)?(git@)?[\\w./:~-]+");

  private static final Pattern RULE_FILE_NAME =
      Pattern.compile("(?i).*(ignore|exclude|attributes).*");

  private record Setting(String scope, String key, String value) {}

  private final Repository repository;
  private final Path home;
  private final Path defaults;
  private final List<Setting> settings = new ArrayList<>();
  private final Set<Path> sources = new LinkedHashSet<>();

  GitSettings(Repository repository, Git git, Map<String, String> environment) throws IOException {
    this.repository = repository;
    home = Path.of(environment.getOrDefault("HOME", System.getProperty("user.home")));
    defaults = BaseDirectory.CONFIG.of(home, environment::get).resolve("git");
    sources.addAll(List.of(home.resolve(".gitconfig"), defaults.resolve("config")));
    String[] fields =
        git.run("config", "--list", "-z", "--show-scope", "--show-origin").split("\0", -1);
    for (int i = 0; i + 2 < fields.length; i += 3) {
      if (fields[i + 1].startsWith("file:")) {
        sources.add(repository.root().resolve(fields[i + 1].substring("file:".length())));
      }
      String[] pair = fields[i + 2].split("\n", 2);
      settings.add(new Setting(fields[i], pair[0], pair.length == 2 ? pair[1] : "true"));
    }
  }

  /** The files that were read so far, or that would have been read if they existed. */
  Set<Path> sources() {
    return sources;
  }

  /** The allowed settings, as the text of a configuration file. */
  String allowed() {
    StringBuilder text = new StringBuilder();
    for (Setting setting : settings) {
      if (ALLOWED.matcher(setting.key()).matches()
          || (URL_KEY.matcher(setting.key()).matches()
              && PLAIN_URL.matcher(setting.value()).matches())) {
        text.append(line(setting.key(), setting.value()));
      }
    }
    return text.toString();
  }

  /** One setting in the syntax of git-config(1). The key is section[.subsection].name. */
  static String line(String key, String value) {
    int first = key.indexOf('.');
    int last = key.lastIndexOf('.');
    String subsection = first == last ? "" : " " + quoted(key.substring(first + 1, last));
    return "[%s%s]\n\t%s = %s\n"
        .formatted(key.substring(0, first), subsection, key.substring(last + 1), quoted(value));
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
  }

  /** The content of {@code info/exclude}, after the user's global rules, over which it wins. */
  String excludes() throws IOException {
    return global("core.excludesfile", "ignore") + "\n" + info(repository.common(), "exclude");
  }

  /** The content of {@code info/attributes}. The global ones are apart: they lose against all. */
  String attributes() throws IOException {
    return info(repository.common(), "attributes");
  }

  String globalAttributes() throws IOException {
    return global("core.attributesfile", "attributes");
  }

  String sparseCheckout() throws IOException {
    return info(repository.own(), "sparse-checkout");
  }

  private String info(Path gitDirectory, String name) throws IOException {
    Path info = gitDirectory.resolve("info");
    sources.add(info.resolve(name));
    return Files.isSymbolicLink(info) ? "" : Repository.text(info.resolve(name));
  }

  private String global(String key, String defaultName) throws IOException {
    Path file = defaults.resolve(defaultName);
    boolean isUsersChoice = true;
    for (Setting setting : settings) {
      if (setting.key().equals(key)) {
        String value = setting.value();
        file =
            value.startsWith("~/")
                ? home.resolve(value.substring(2))
                : repository.root().resolve(value);
        isUsersChoice = !Set.of("local", "worktree").contains(setting.scope());
      }
    }
    if (Files.isDirectory(file)) {
      return "";
    }
    sources.add(file);
    Path real = Files.exists(file) ? file.toRealPath() : file;
    // A hostile repository could name ~/.ssh/id_rsa as its file of excludes.
    return isUsersChoice || RULE_FILE_NAME.matcher(String.valueOf(real.getFileName())).matches()
        ? Repository.text(real)
        : "";
  }
}
