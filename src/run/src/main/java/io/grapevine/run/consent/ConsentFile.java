package io.grapevine.run.consent;

import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import tools.jackson.databind.json.JsonMapper;

/**
 * The state of {@link Consent}, and the file {@code consent.json} that keeps it. Not thread-safe.
 */
public final class ConsentFile {
  /** The machines that may get runs, in the order in which they were trusted. */
  final SequencedSet<PeerId> trusted = new LinkedHashSet<>();

  /** The machines for which the user has said no. The command does not ask about them again. */
  final Set<PeerId> declined = new LinkedHashSet<>();

  /** The own machines that have had their trust and lending. The user may have taken it back. */
  final Set<PeerId> own = new LinkedHashSet<>();

  /** For each peer, the number of its removals that have ended its trust and lending. */
  final Map<PeerId, Integer> removals = new HashMap<>();

  /** Whether this machine is lent to own machines as they join. */
  boolean lendsToOwn;

  /** Whether the user has agreed to that on a system without a sandbox, and was told so. */
  boolean withoutSandbox;

  /**
   * Whether this machine has joined anew, so that {@link #own} is that of an earlier invitation.
   */
  boolean hasJoined;

  private final Path file;

  private record Stored(
      List<String> trusted,
      List<String> declined,
      List<String> own,
      Map<String, Integer> removals,
      boolean lendsToOwn,
      boolean withoutSandbox,
      boolean hasJoined) {}

  /**
   * Reads the file in a peer's directory, if there is one.
   *
   * @throws IOException if it is damaged
   */
  ConsentFile(Path data) throws IOException {
    file = data.resolve("consent.json");
    if (Files.notExists(file)) {
      return;
    }
    try {
      Stored stored = JsonMapper.shared().readValue(Files.readAllBytes(file), Stored.class);
      stored.trusted().forEach(id -> trusted.add(peer(id)));
      stored.declined().forEach(id -> declined.add(peer(id)));
      stored.own().forEach(id -> own.add(peer(id)));
      stored.removals().forEach((id, count) -> removals.put(peer(id), count));
      lendsToOwn = stored.lendsToOwn();
      withoutSandbox = stored.withoutSandbox();
      hasJoined = stored.hasJoined();
    } catch (IOException | RuntimeException damaged) {
      throw new IOException(
          file + " is damaged. Delete it, and run grapevine trust again.", damaged);
    }
  }

  /**
   * Stores the answer that the user gave to {@code join}. The peer acts on it at its next start.
   *
   * @param data the directory of a peer that does not run
   */
  public static void recordJoin(Path data, boolean lendsToOwn, boolean withoutSandbox)
      throws IOException {
    ConsentFile state = new ConsentFile(data);
    state.lendsToOwn = lendsToOwn;
    state.withoutSandbox = withoutSandbox;
    state.hasJoined = true;
    state.save();
  }

  void save() throws IOException {
    Map<String, Integer> counts = new HashMap<>();
    removals.forEach((peer, count) -> counts.put(peer.toString(), count));
    Stored stored =
        new Stored(
            ids(trusted), ids(declined), ids(own), counts, lendsToOwn, withoutSandbox, hasJoined);
    SecretFile.replace(file, JsonMapper.shared().writeValueAsBytes(stored));
  }

  private static PeerId peer(String id) {
    return PeerId.ofText(id).orElseThrow();
  }

  private static List<String> ids(Collection<PeerId> peers) {
    return peers.stream().map(PeerId::toString).toList();
  }
}
