package io.grapevine.libp2p.identity;

import static java.nio.file.attribute.AclEntryFlag.DIRECTORY_INHERIT;
import static java.nio.file.attribute.AclEntryFlag.FILE_INHERIT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Restricts a file's access control list to the current user. This is the Windows equivalent of
 * modes 600 and 700.
 */
public final class OwnerAcl {
  private OwnerAcl() {}

  /**
   * Replaces the ACL of a file or directory that this process has just created. New entries in such
   * a directory inherit the ACL. Does nothing on Unix, or on a file system without ACLs.
   */
  public static void apply(Path path) throws IOException {
    AclFileAttributeView view = Files.getFileAttributeView(path, AclFileAttributeView.class);
    if (view == null || SecretFile.isPosix(path)) {
      return;
    }
    AclEntry.Builder entry =
        AclEntry.newBuilder()
            .setType(AclEntryType.ALLOW)
            .setPermissions(AclEntryPermission.values());
    if (Files.isDirectory(path)) {
      entry.setFlags(FILE_INHERIT, DIRECTORY_INHERIT);
    }
    try {
      // Add the user explicitly: in an elevated process, the owner is the Administrators group.
      view.setAcl(
          Stream.concat(Stream.of(view.getOwner()), user(path).stream())
              .distinct()
              .map(principal -> entry.setPrincipal(principal).build())
              .toList());
    } catch (IOException failed) {
      if (Files.getFileStore(path).supportsFileAttributeView(AclFileAttributeView.class)) {
        throw failed;
      }
    }
  }

  /**
   * Looks up the current user. The domain-qualified name is tried first, because the bare name may
   * also match the computer.
   */
  private static Optional<UserPrincipal> user(Path path) {
    String name = System.getProperty("user.name");
    for (String account : List.of(System.getenv("USERDOMAIN") + "\\" + name, name)) {
      try {
        return Optional.of(
            path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(account));
      } catch (IOException unknown) {
        // Harmless: except in elevated processes, the file's owner is already this user.
      }
    }
    return Optional.empty();
  }
}
