package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.os.OperatingSystem;
import io.grapevine.os.Platform;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The first bytes of a file, which tell for what it was compiled or which program reads it. */
final class FileHeader {
  /** Linkers put the PE header of a Windows program within these bytes. */
  private static final int SIZE = 1024;

  private static final Set<String> COMPILED =
      Set.of("so", "o", "out", "bin", "dylib", "dll", "exe", "pyd", "node");

  private static final int ELF = 0x464c457f;
  private static final int MACH_O = 0xfeedfacf;
  private static final int MACH_O_UNIVERSAL = 0xbebafeca;
  private static final int DOS = 0x5a4d;
  private static final int PE = 0x4550;

  /** A Java class begins like a universal binary, but has its version (45 or more) as the count. */
  private static final int ARCHITECTURES_MAX = 20;

  private final ByteBuffer bytes;

  FileHeader(byte[] beginning) {
    bytes = ByteBuffer.wrap(Arrays.copyOf(beginning, SIZE)).order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Reads a regular file. One that cannot be read counts as empty. */
  static FileHeader of(Path file) {
    try (InputStream in = Files.newInputStream(file, NOFOLLOW_LINKS)) {
      return new FileHeader(in.readNBytes(SIZE));
    } catch (IOException unreadable) {
      return new FileHeader(new byte[0]);
    }
  }

  /** Whether a file is worth opening in a search for compiled ones. */
  static boolean mayBeCompiled(String path, boolean isExecutable) {
    int dot = path.lastIndexOf('.');
    return dot > path.lastIndexOf('/')
        ? COMPILED.contains(path.substring(dot + 1).toLowerCase(Locale.ROOT))
            || path.contains(".so.")
        : isExecutable;
  }

  /** The platform of a program, library or object file in ELF, Mach-O or PE; else empty. */
  Optional<Platform> platform() {
    int magic = bytes.getInt(0);
    int offset = bytes.getInt(0x3c);
    if (magic == ELF) {
      String arch =
          switch (bytes.getShort(18)) {
            case 3, 62 -> "amd64";
            case 183 -> "aarch64";
            case 243 -> "riscv64";
            default -> "";
          };
      return Optional.of(new Platform(OperatingSystem.LINUX, arch));
    } else if (magic == MACH_O) {
      String arch = bytes.get(4) == 12 ? "aarch64" : "amd64";
      return Optional.of(new Platform(OperatingSystem.MACOS, arch));
    } else if (magic == MACH_O_UNIVERSAL
        && Integer.compareUnsigned(Integer.reverseBytes(bytes.getInt(4)), ARCHITECTURES_MAX) < 0) {
      return Optional.of(new Platform(OperatingSystem.MACOS, ""));
    } else if (bytes.getShort(0) == DOS
        && offset > 0
        && offset < SIZE - 6
        && bytes.getInt(offset) == PE) {
      // Windows runs 32-bit programs on each architecture.
      String arch =
          switch (bytes.getChar(offset + 4)) {
            case 0x8664 -> "amd64";
            case 0xaa64 -> "aarch64";
            default -> "";
          };
      return Optional.of(new Platform(OperatingSystem.WINDOWS, arch));
    }
    return Optional.empty();
  }

  /** The program that a {@code #!} line names, also behind {@code env}; else empty. */
  Optional<String> interpreter() {
    String line = new String(bytes.array(), ISO_8859_1).split("[\r\n\0]", 2)[0];
    if (!line.startsWith("#!")) {
      return Optional.empty();
    }
    String[] words = line.substring(2).strip().split("\\s+", -1);
    if (!words[0].endsWith("/env")) {
      return Optional.of(words[0]);
    }
    // Other options and assignments can change where env looks, so they leave the answer open.
    int at = words.length > 1 && words[1].equals("-S") ? 2 : 1;
    return at < words.length && words[at].matches("[\\w/][\\w./+-]*")
        ? Optional.of(words[at])
        : Optional.empty();
  }
}
