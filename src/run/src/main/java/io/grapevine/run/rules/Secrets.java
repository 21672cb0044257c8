package io.grapevine.run.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Set;

/** Recognises files that hold credentials. All names are as {@link FileRules#fold} returns them. */
final class Secrets {
  /** No larger file is searched for a private key. An RSA key of 16 384 bits has 12.6 kB. */
  static final int KEY_SIZE_MAX = 16 << 10;

  /** Mozilla's bundle of all root certificates has 0.3 MB. */
  private static final int BUNDLE_SIZE_MAX = 1 << 20;

  /** The files by which a command takes a folder for the data of the user's peer. */
  static final Set<String> PEER_KEYS = Set.of("peer.key", "access.key", "network.keys");

  private static final Set<String> NAMES =
      words(
          """
          .ssh .gnupg .aws .azure .kube .oci .kaggle .password-store .terraform.d .secrets
          .npmrc .pypirc .netrc _netrc .git-credentials .pgpass .my.cnf .mylogin.cnf .htpasswd
          .s3cfg .boto .dockercfg .vault-token .vault_pass .terraformrc .databrickscfg .dev.vars
          .flaskenv .bash_history .zsh_history .python_history .psql_history .mysql_history
          credentials.json credentials.tfrc.json application_default_credentials.json kaggle.json
          kubeconfig rclone.conf secring.gpg network.keys\
          """);

  /** Names that are secrets only in a folder of a certain name. */
  private static final Set<String> NAMES_IN_FOLDERS =
      words(
          """
          .docker/config.json .cargo/credentials .cargo/credentials.toml .gem/credentials
          .m2/settings.xml .m2/settings-security.xml .gradle/gradle.properties .composer/auth.json
          .config/gcloud .config/gh .config/rclone .config/sops .streamlit/secrets.toml
          .huggingface/token huggingface/token huggingface/stored_tokens\
          """);

  private static final Set<String> EXTENSIONS =
      words("env key pem p8 p12 pfx ppk jks keystore keytab kdbx ovpn tfstate tfvars");

  /** Keys are often saved with these extensions, but so are many other files. */
  private static final Set<String> EXTENSIONS_OF_KEYS = words("asc json priv private rsa bak old");

  private static final Set<String> EXAMPLES =
      words("example examples sample template tmpl tpl dist default defaults schema");

  private Secrets() {}

  private static Set<String> words(String text) {
    return Set.of(text.replace('\n', ' ').split(" "));
  }

  /**
   * Whether the name of an entry makes it a secret, with all that is in it.
   *
   * @param folder the name of the folder that has the entry
   */
  static boolean isSecret(String folder, String name, boolean isFolder) {
    // The run's version of a secret is written beside it, as .npmrc.run-7.
    int copy = name.lastIndexOf(".run-");
    if (copy > 0 && isSecret(folder, name.substring(0, copy), isFolder)) {
      return true;
    }
    if (NAMES.contains(name)) {
      return true;
    }
    if ((folder.startsWith(".") || folder.equals("huggingface"))
        && NAMES_IN_FOLDERS.contains(folder + "/" + name)) {
      return true;
    }
    if (name.startsWith(".env")) {
      return !isExample(name);
    }
    if (isFolder) {
      return false;
    }
    String extension = extension(name);
    return (EXTENSIONS.contains(extension) && !(extension.equals("env") && isExample(name)))
        || (name.startsWith("id_") && isSshKey(name) && !extension.equals("pub"))
        || (extension.equals("json") && name.startsWith("client_secret"))
        || name.contains(".tfstate.");
  }

  private static boolean isSshKey(String name) {
    return name.startsWith("id_rsa")
        || name.startsWith("id_dsa")
        || name.startsWith("id_ecdsa")
        || name.startsWith("id_ed25519");
  }

  private static boolean isExample(String name) {
    for (String word : name.replace('-', '.').replace('_', '.').split("\\.", -1)) {
      if (EXAMPLES.contains(word)) {
        return true;
      }
    }
    return false;
  }

  private static String extension(String name) {
    int dot = name.lastIndexOf('.');
    return dot < 0 ? "" : name.substring(dot + 1);
  }

  /** Whether a file is likely enough to be a private key that it is worth opening. */
  static boolean mayBeKey(String name, int mode, long size) {
    return size >= 28
        && size <= KEY_SIZE_MAX
        && ((mode & 077) == 0
            || name.lastIndexOf('.') <= 0
            || name.contains("key")
            || EXTENSIONS_OF_KEYS.contains(extension(name)));
  }

  /**
   * Whether the content is a private key of PEM, OpenSSH, PGP, PuTTY or age, or a service account
   * of Google. Source code that merely mentions such a header is not.
   */
  static boolean isKey(byte[] content) {
    String text = new String(content, ISO_8859_1).stripLeading();
    return (text.startsWith("-----BEGIN ") && text.contains("PRIVATE KEY"))
        || text.startsWith("PuTTY-User-Key-File-")
        || text.startsWith("AGE-SECRET-KEY-1")
        || (text.startsWith("# created: ") && text.contains("\nAGE-SECRET-KEY-1"))
        || (text.startsWith("{")
            && text.contains("\"private_key\"")
            && text.contains("-----BEGIN"));
  }

  /** Whether the content of a {@code .pem} file is only certificates or public keys. */
  static boolean isPublic(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
      String text = new String(in.readNBytes(BUNDLE_SIZE_MAX), ISO_8859_1);
      return in.read() < 0 && text.contains("-----BEGIN ") && !text.contains("PRIVATE KEY");
    }
  }
}
