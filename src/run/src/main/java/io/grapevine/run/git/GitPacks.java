package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.coordination.machine.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the pack files of a copy, so that a new commit costs about its own size.
 *
 * <p>There is one <em>open</em> pack, which has exactly the wanted objects that no other pack has,
 * and is written again whenever they change. When its committed objects reach 128 KiB, they become
 * a <em>sealed</em> pack, which is never written or sent again. A sealed pack is dropped when half
 * of its bytes are no longer wanted, or at once when it has the content of a left-out file.
 */
final class GitPacks {
  private static final long SEAL_BYTES = 128 << 10;
  private static final int SEALED_MAX = 40;
  private static final List<String> SUFFIXES = List.of(".pack", ".idx");

  /**
   * @param name such as "pack-1f3a…"
   * @param sizes the compressed bytes of each object, by its id
   */
  private record Pack(String name, boolean isSealed, Map<String, Long> sizes) {
    String listName() {
      return name + (isSealed ? ".sealed" : ".open");
    }

    long bytes() {
      return bytesOf(sizes.keySet());
    }

    long bytesOf(Set<String> ids) {
      return sizes.entrySet().stream()
          .filter(object -> ids.contains(object.getKey()))
          .mapToLong(Map.Entry::getValue)
          .sum();
    }
  }

  private final Git git;
  private final Path scratch;
  private final Path packs;
  private final Path lists;

  /**
   * @param scratch an empty directory on the file system of {@code packs}
   * @param packs the directory {@code objects/pack} of the copy
   * @param lists a directory for a list of each pack's objects
   */
  GitPacks(Git git, Path scratch, Path packs, Path lists) throws IOException {
    this.git = git;
    this.scratch = scratch;
    this.packs = Files.createDirectories(packs);
    this.lists = Files.createDirectories(lists);
  }

  /** Writes the packs that are missing, and returns the names of all files that are needed. */
  List<String> update(ObjectSelection objects) throws IOException {
    List<Pack> known = read();
    List<Pack> kept = new ArrayList<>();
    for (Pack pack : known) {
      if (pack.isSealed()
          && Collections.disjoint(pack.sizes().keySet(), objects.withheld)
          && pack.bytesOf(objects.wanted) * 2 >= pack.bytes()) {
        kept.add(pack);
      }
    }
    if (kept.size() >= SEALED_MAX) {
      kept.sort(Comparator.comparingLong(Pack::bytes).reversed());
      kept.subList(SEALED_MAX / 4, kept.size()).clear();
    }
    Set<String> missing = new LinkedHashSet<>(objects.wanted);
    kept.forEach(pack -> pack.sizes().keySet().forEach(missing::remove));
    Map<String, Long> open = sizes(missing);
    Map<String, Long> lasting = new LinkedHashMap<>(open);
    lasting.keySet().removeAll(objects.revocable);
    if (lasting.values().stream().mapToLong(Long::longValue).sum() >= SEAL_BYTES) {
      kept.add(write(lasting, true));
      open.keySet().removeAll(lasting.keySet());
    }
    if (!open.isEmpty()) {
      List<Pack> same =
          known.stream().filter(pack -> pack.sizes().keySet().equals(open.keySet())).toList();
      kept.add(same.isEmpty() ? write(open, false) : same.getFirst());
    }
    Set<String> keptLists = new HashSet<>(kept.stream().map(Pack::listName).toList());
    for (Pack pack : known) {
      if (!keptLists.contains(pack.listName())) {
        Files.delete(lists.resolve(pack.listName()));
      }
    }
    return kept.stream().flatMap(pack -> SUFFIXES.stream().map(pack.name()::concat)).toList();
  }

  /** Leaves out the objects that the repository lacks, as a partial clone does. */
  private Map<String, Long> sizes(Set<String> ids) throws IOException {
    String format = "--batch-check=%(objectname) %(objectsize:disk)";
    return parse(git.runWith(lines(ids), "cat-file", "--buffer", format));
  }

  private static Map<String, Long> parse(String list) {
    Map<String, Long> sizes = new LinkedHashMap<>();
    list.lines()
        .map(line -> line.split(" ", 2))
        .filter(fields -> !fields[1].equals("missing"))
        .forEach(fields -> sizes.put(fields[0], Long.valueOf(fields[1])));
    return sizes;
  }

  static String lines(Set<String> ids) {
    return ids.stream().map(id -> id + "\n").collect(Collectors.joining());
  }

  private List<Pack> read() throws IOException {
    List<Pack> known = new ArrayList<>();
    try (Stream<Path> files = Files.list(lists)) {
      for (Path file : files.sorted().toList()) {
        String[] parts = String.valueOf(file.getFileName()).split("\\.", 2);
        if (SUFFIXES.stream().allMatch(suffix -> Files.exists(packs.resolve(parts[0] + suffix)))) {
          known.add(new Pack(parts[0], parts[1].equals("sealed"), parse(Files.readString(file))));
        } else {
          Files.delete(file);
        }
      }
    }
    return known;
  }

  /** Git copies what is compressed already, and does not search for new deltas. */
  private Pack write(Map<String, Long> sizes, boolean isSealed) throws IOException {
    String base = scratch.resolve("pack").toString();
    String checksum =
        git.runWith(
            lines(sizes.keySet()), "pack-objects", "-q", "--window=0", "--delta-base-offset", base);
    Pack pack = new Pack("pack-" + checksum.strip(), isSealed, sizes);
    for (String suffix : SUFFIXES) {
      Path file = scratch.resolve(pack.name() + suffix);
      Files.move(file, packs.resolve(pack.name() + suffix), StandardCopyOption.REPLACE_EXISTING);
    }
    StringBuilder list = new StringBuilder();
    sizes.forEach((id, size) -> list.append(id).append(' ').append(size).append('\n'));
    Disk.replace(lists.resolve(pack.listName()), list.toString().getBytes(US_ASCII));
    return pack;
  }
}
