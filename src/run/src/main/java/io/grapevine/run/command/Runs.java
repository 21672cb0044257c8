package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.files.Disk;
import io.grapevine.run.folder.Folder;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** The runs of this user, by their small numbers. */
final class Runs {
  /** A run that is over is forgotten after this many later ones. */
  private static final int KEPT = 1000;

  private static final Duration UNDO_TIME = Duration.ofDays(7);

  private final Path directory;

  Runs(Terminal terminal) {
    directory = terminal.state().resolve("runs");
  }

  /** A run with the next number whose name is free in this folder; not saved yet. */
  RunRecord create(Path folder) throws IOException {
    if (!Files.isDirectory(directory)) {
      PrivateFiles.createDirectories(directory);
      // Up to ~/.local, all directories above it may be new.
      List<Path> above = new ArrayList<>();
      for (Path at = directory.getParent();
          at != null && Files.isWritable(at);
          at = at.getParent()) {
        above.add(at);
      }
      Disk.sync(above);
    }
    List<Integer> numbers = numbers();
    for (int number = numbers.isEmpty() ? 1 : numbers.getLast() + 1; ; number++) {
      RunRecord run = run(number);
      if (Files.notExists(folder.resolve(run.name()))) {
        try {
          Files.createDirectory(run.file(""));
          forget(number - KEPT);
          run.folder = folder;
          return run;
        } catch (FileAlreadyExistsException taken) {
          // Another command was faster.
        }
      }
    }
  }

  private void forget(int number) throws IOException {
    RunRecord run = run(number);
    if (Files.exists(run.file(""))
        && Files.notExists(run.file("open"))
        && Files.notExists(run.undoLog())) {
      new Folder(run.file(""), null).delete();
    }
  }

  /** Deletes what runs have kept for {@code undo}, a week after their last merge. */
  void expireUndoLogs(Instant now) {
    List<Integer> numbers = numbers();
    for (int number : numbers) {
      Path log = run(number).undoLog();
      long modified = log.toFile().lastModified();
      // The log of an open run tells its last merge what has come early.
      if (modified != 0
          && Files.notExists(run(number).file("open"))
          && Instant.ofEpochMilli(modified).plus(UNDO_TIME).isBefore(now)) {
        try {
          new Folder(log, null).delete();
          if (number <= numbers.getLast() - KEPT) {
            forget(number);
          }
        } catch (IOException busy) {
          // The next command tries again.
        }
      }
    }
  }

  /** The run with this number. */
  RunRecord find(String number) throws IOException {
    if (!number.matches("[0-9]{1,9}") || !exists(Integer.parseInt(number))) {
      throw new UsageException(
          "There is no run %s. The runs are listed by: grapevine jobs".formatted(number));
    }
    return run(Integer.parseInt(number)).load();
  }

  /** The number of the latest run, whether or not its record can be read. */
  Optional<Integer> latest() {
    return numbers().reversed().stream().filter(this::exists).findFirst();
  }

  /** The open runs and the latest ones, the oldest first, without those that cannot be read. */
  List<RunRecord> list(int latest) {
    return list(latest, _ -> {});
  }

  /** The same, and tells the error of each record that cannot be read. */
  List<RunRecord> list(int latest, Consumer<IOException> unreadable) {
    List<Integer> numbers = numbers();
    List<RunRecord> runs = new ArrayList<>();
    for (int i = 0; i < numbers.size(); i++) {
      RunRecord run = run(numbers.get(i));
      if ((numbers.size() - i <= latest || Files.exists(run.file("open"))) && exists(run.number)) {
        try {
          runs.add(run.load());
        } catch (IOException failed) {
          unreadable.accept(failed);
        }
      }
    }
    return runs;
  }

  /** The runs at this peer that the background process has to look at. */
  List<RunRecord> open(PeerClient peer) {
    return list(0).stream()
        .filter(run -> !run.isClosed() && run.peer.equals(peer.location()))
        .toList();
  }

  private boolean exists(int number) {
    return Files.exists(run(number).file("run.json"));
  }

  private RunRecord run(int number) {
    return new RunRecord(number, directory.resolve(Integer.toString(number)));
  }

  private List<Integer> numbers() {
    Pattern number = Pattern.compile("[0-9]{1,9}");
    List<Integer> numbers = new ArrayList<>();
    for (String name : Objects.requireNonNullElse(directory.toFile().list(), new String[0])) {
      if (number.matcher(name).matches()) {
        numbers.add(Integer.valueOf(name));
      }
    }
    numbers.sort(null);
    return numbers;
  }
}
