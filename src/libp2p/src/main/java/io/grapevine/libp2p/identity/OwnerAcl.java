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

/** What the modes 600 and 700 are on Unix: an access control list that names only this user. */
public final class OwnerAcl {
  private OwnerAcl() {}

  /**
   * Replaces the list of a file or a directory that this process has just created. What is created
   * in such a directory inherits the list. It does nothing on Unix, or on a disk without ACLs.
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
      // In an elevated process the owner is the group of administrators, and not the user.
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

  /** The bare name comes last, since it may also be that of the computer. */
  private static Optional<UserPrincipal> user(Path path) {
    String name = System.getProperty("user.name");
    for (String account : List.of(System.getenv("USERDOMAIN") + "\\" + name, name)) {
      try {
        return Optional.of(
            path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(account));
      } catch (IOException unknown) {
        // The owner is this user in all but elevated processes.
      }
    }
    return Optional.empty();
  }
}
