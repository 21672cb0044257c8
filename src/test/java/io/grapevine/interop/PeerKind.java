package io.grapevine.interop;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.testing.Programs;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Whose libp2p a foreign peer runs on, and what it takes to start one. */
enum PeerKind {
  JS("js-libp2p/", Path.of("src", "test", "system", "interop", "js")) {
    @Override
    Optional<String> missing() {
      return build("npm", "install", "--no-save", "--no-audit", "--no-fund");
    }

    @Override
    List<String> otherKeyTypes() {
      return List.of("RSA");
    }

    @Override
    List<String> command() {
      String node = Programs.onPath("node").orElseThrow().toString();
      return List.of(node, "peer.mjs");
    }
  },

  GO("go-libp2p/", Path.of("src", "test", "system", "interop", "go")) {
    @Override
    Optional<String> missing() {
      return build("go", "build", "-o", GO_PROGRAM.toAbsolutePath().toString(), ".");
    }

    @Override
    List<String> otherKeyTypes() {
      return List.of("RSA", "ECDSA");
    }

    @Override
    List<String> command() {
      return List.of(GO_PROGRAM.toAbsolutePath().toString());
    }
  },

  /** Our own stack in a process, so that it can be killed like the others. */
  OWN("grapevine/", Path.of(".")) {
    @Override
    Optional<String> missing() {
      return Optional.empty();
    }

    @Override
    List<String> otherKeyTypes() {
      return List.of();
    }

    @Override
    List<String> command() {
      return OwnProgram.command();
    }
  };

  private static final Path GO_PROGRAM = Path.of("target", "interop", "go-peer");

  private static final Map<PeerKind, Optional<String>> BUILT = new ConcurrentHashMap<>();

  private final String agentPrefix;
  private final Path folder;

  PeerKind(String agentPrefix, Path folder) {
    this.agentPrefix = agentPrefix;
    this.folder = folder;
  }

  /** Builds the program, and returns why this machine cannot run it, if it cannot. */
  abstract Optional<String> missing();

  /** The program without its options. */
  abstract List<String> command();

  /** How the agent that Identify tells begins. */
  String agentPrefix() {
    return agentPrefix;
  }

  /** Types of identities, beside Ed25519, that both this kind and our own stack can handle. */
  abstract List<String> otherKeyTypes();

  Path folder() {
    return folder;
  }

  /** Runs a build once in this JVM. The tool finds out by itself whether anything has changed. */
  Optional<String> build(String... command) {
    if (Programs.onPath(command[0]).isEmpty()) {
      return Optional.of(command[0] + " is not on the path");
    }
    return BUILT.computeIfAbsent(
        this,
        _ -> {
          // Other JVMs run tests at the same time.
          try (var lock = FileChannel.open(Path.of("target", name() + ".lock"), CREATE, WRITE)) {
            lock.lock();
            Programs.run(folder, List.of(command));
            return Optional.empty();
          } catch (IOException | IllegalStateException failed) {
            return Optional.of("the peer cannot be built: " + failed.getMessage());
          }
        });
  }
}
