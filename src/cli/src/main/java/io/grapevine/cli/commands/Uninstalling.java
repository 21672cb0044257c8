package io.grapevine.cli.commands;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.cli.launcher.ProgramFiles;
import io.grapevine.cli.service.PeerService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * The command {@code uninstall}. It asks before it changes anything, so that Ctrl+C at a question
 * leaves the machine as it was. Without a yes, the keys and the data stay, and a later installation
 * continues as the same machine.
 */
record Uninstalling(Terminal terminal, PeerCommands commands) {
  private static final List<String> UNFINISHED =
      List.of("SCHEDULED", "QUEUED", "SOLICITING", "DIALING", "RUNNING");

  /** What a peer makes in its {@code data/}, by relative path. That of a folder ends with "/". */
  private static final Pattern OWN_PATHS =
      Pattern.compile(
          """
          (peer|access)\\.key | network\\.keys | (lending|consent)\\.json | address(\\.token)?
          | grapevine\\.db(-wal|-shm|\\.lock)? | java-[0-9a-f]+\\b.*\\.(jar|jsa|part)
          | name | paused-until | failed-join
          | settings | service | ports\\.properties | process(\\.stop)? | peer\\.log(\\.1)?
          | blocks/(packs|kept|known|payloads|results)/
          | checkpoints/[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f-]{21}(\\.\\d+)?
          | commands/(address|socket) | own-runs/ | projects/ | runs/attempts/
          | runs/[0-9a-f]{16}/(home | shared | ([0-9a-f]{10}|plain)-\\d+ | removed-[0-9a-f-]{36})/
          """,
          Pattern.COMMENTS);

  /** The peer makes these folders too, but a project may have its own files in them. */
  private static final Pattern SHARED_FOLDERS =
      Pattern.compile("(blocks|checkpoints|runs|runs/[0-9a-f]{16})/");

  static Uninstalling ofUser(Terminal terminal) {
    return new Uninstalling(terminal, PeerCommands.ofUser(terminal));
  }

  /**
   * @param isAgreed whether the user has agreed in advance to deleting the data
   */
  void run(boolean isAgreed) throws IOException {
    PeerService service = commands.service();
    PeerClient peer = service.peer();
    Path data = service.folder().resolve("data");
    boolean isRunning = commands.isRunning();
    boolean hasData = Files.isDirectory(data);
    boolean deletes = hasData && (isAgreed || ask(data, isRunning));
    if (isRunning) {
      if (deletes) {
        leave(peer, isAgreed);
      } else if (hasUnfinishedJobs(peer)) {
        terminal.say("this machine has unfinished jobs. They continue when it is started again.");
      }
      for (CommandSet set : CommandTable.sets()) {
        set.beforeUninstall(peer);
      }
    } else if (deletes && isAgreed) {
      terminal.say("the peer is off, so it is still a member of its network.");
    }
    service.stop();
    List<Path> others =
        new PeerFolders(terminal)
            .known().stream().filter(folder -> !folder.equals(service.folder())).toList();
    if (deletes) {
      deleteData(data);
      if (others.isEmpty()) {
        delete(terminal.state());
      }
    } else if (hasData) {
      terminal.out().printf("Grapevine has stopped. Its keys and data stay in %s.%n", data);
    }
    for (Path other : others) {
      terminal.out().printf("You have another peer in %s, which stays as it is.%n", other);
    }
    terminal.json().line("uninstalled").with("kept", hasData && !deletes ? data : null).print();
    Installer.uninstall(terminal);
  }

  private boolean ask(Path data, boolean isRunning) {
    if (!isRunning && terminal.isInteractive()) {
      terminal.say(
          "the peer is off, so it cannot leave its network. For that,"
              + " press Ctrl+C and run grapevine start first.");
    }
    Optional<Boolean> answer =
        terminal.ask(
            ("Also delete this machine's keys, jobs, results and workspaces in %s, and the records"
                    + " of your runs? It would need a new invitation.")
                .formatted(data),
            false);
    return answer.orElse(false);
  }

  /** Leaves the network, or says what is left undone. */
  private void leave(PeerClient peer, boolean isAgreed) throws IOException {
    MachineReport machine = MachineReport.of(peer);
    String obstacle = "";
    try {
      if (!machine.isAlone()) {
        for (CommandSet set : CommandTable.sets()) {
          set.beforePeerLeaves(peer, terminal);
        }
        peer.call("POST", "/api/v1/network/leave");
        terminal.out().println("This machine has left its network.");
        return;
      }
    } catch (CommandException refused) {
      obstacle = String.valueOf(refused.getMessage());
    }
    if (hasUnfinishedJobs(peer)) {
      terminal.say(("unfinished jobs will be lost. " + obstacle).strip());
      if (!isAgreed && !terminal.agrees("Continue anyway?")) {
        throw new CommandException("Nothing was removed. To see the jobs: grapevine open");
      }
    }
    if (!machine.isAlone()) {
      terminal.say("the other machines still list this one. " + obstacle);
    }
  }

  private static boolean hasUnfinishedJobs(PeerClient peer) throws IOException {
    try {
      for (String status : UNFINISHED) {
        if (!peer.call("GET", "/api/v1/jobs?limit=1&status=" + status).path("items").isEmpty()) {
          return true;
        }
      }
      JsonNode batches = peer.call("GET", "/api/v1/batches").path("items");
      return batches.valueStream().anyMatch(batch -> !batch.hasNonNull("finishedAt"));
    } catch (PeerException refused) {
      // A peer that is only a worker has no jobs. One that is busy may have.
      return refused.isTemporary();
    }
  }

  /** Outside the installation, {@code data/} may also be that of a project of the user. */
  private void deleteData(Path data) throws IOException {
    if (data.startsWith(terminal.installation())) {
      delete(data);
    } else if (deleteOwn(data, "")) {
      terminal.out().printf("Deleted %s.%n", data);
    } else {
      terminal.out().printf("Deleted the peer's data. The other files in %s stay.%n", data);
    }
  }

  /**
   * Deletes the peer's entries of a folder, and then the folder if it is empty and no symlink.
   *
   * @param prefix the path of the folder below {@code data/}
   * @return whether the folder is gone
   */
  private boolean deleteOwn(Path folder, String prefix) throws IOException {
    for (Path entry : ProgramFiles.list(folder, "*")) {
      String path =
          prefix + entry.getFileName() + (Files.isDirectory(entry, NOFOLLOW_LINKS) ? "/" : "");
      if (SHARED_FOLDERS.matcher(path).matches()) {
        deleteOwn(entry, path);
      } else if (OWN_PATHS.matcher(path).matches() && !ProgramFiles.delete(entry)) {
        terminal.out().printf("Parts of %s are left. Delete them.%n", entry);
      }
    }
    return !Files.isSymbolicLink(folder) && folder.toFile().delete();
  }

  private void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      terminal
          .out()
          .printf(
              ProgramFiles.delete(folder)
                  ? "Deleted %s.%n"
                  : "Parts of %s are left. Delete them.%n",
              folder);
    }
  }
}
