package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A peer's regular message to all others about itself, for the directory. No decision depends on
 * it.
 *
 * @param name of the peer, see {@link #isName}; empty if it has none. Not verified, and not unique
 * @param workTypes what the peer does at the moment; empty for a peer without a worker
 * @param load absent for a peer without a worker
 * @param version of its software
 * @param variants of the work types that the peer serves at the moment, at most {@value
 *     Variant#COUNT_MAX}
 * @param attributes of the machine, such as its processors and its memory
 */
public record Announcement(
    PeerId peer,
    String name,
    SortedSet<WorkType> workTypes,
    @Nullable Load load,
    String version,
    List<Variant> variants,
    Attributes attributes) {
  /** Longest name. */
  public static final int NAME_LENGTH_MAX = 63;

  /** Copies the types. */
  public Announcement {
    workTypes = Collections.unmodifiableSortedSet(new TreeSet<>(workTypes));
    variants = List.copyOf(variants);
  }

  /**
   * Whether a peer can have this name: 1 to {@value #NAME_LENGTH_MAX} printable ASCII characters,
   * without a space at either end.
   */
  public static boolean isName(String text) {
    return !text.isEmpty()
        && text.length() <= NAME_LENGTH_MAX
        && text.equals(text.strip())
        && text.chars().allMatch(character -> character >= ' ' && character <= '~');
  }
}
