package io.grapevine.run.store;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.Blocks;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Write;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * The runs of this peer's user, in the tables {@code runs} and {@code run_items}. Each run also has
 * a folder, for what is too large for a row. Safe for use by many threads.
 */
public final class RunStore {
  private static final Logger LOG = LoggerFactory.getLogger(RunStore.class);
  private static final JsonMapper JSON = JsonMapper.shared();

  /** A run that is over is forgotten after this many later ones. */
  private static final int KEPT = 1000;

  private static final Duration UNDO_TIME = Duration.ofDays(7);

  private final Database database;
  private final String peer;
  private final Path directory;
  private final Blocks blocks;

  /** The runs that are in use. Their rows may still be on the way to the database. */
  private final Map<Integer, WeakReference<Run>> loaded = new HashMap<>();

  private int latest;

  /**
   * @param directory gets the folders of the runs
   * @param blocks has the trees that open runs have sent
   */
  public RunStore(Database database, PeerId peer, Path directory, Blocks blocks) {
    this.database = database;
    this.peer = peer.toString();
    this.directory = directory;
    this.blocks = blocks;
    latest = numbers("").stream().max(Integer::compare).orElse(0);
  }

  Path folder(int number) {
    return directory.resolve(Integer.toString(number));
  }

  /** The folder for the merge of a Python pool's files. It is deleted a week after its last use. */
  public Path poolFolder(String name) {
    return directory.resolve("pools").resolve(name);
  }

  Blocks blocks() {
    return blocks;
  }

  /** Adds a run, with the next number whose name is free in its folder. */
  public synchronized Run create(
      Run.Definition definition,
      RunRequest request,
      Run.Launch launch,
      Map<String, String> variables)
      throws IOException {
    int number = latest + 1;
    // A run that was discarded, or whose row was lost in a crash, has left only its folder.
    while (Files.exists(folder(number))
        || Files.exists(definition.folder().resolve("run-" + number), LinkOption.NOFOLLOW_LINKS)) {
      number++;
    }
    Files.createDirectories(folder(number));
    Run run = new Run(this, number, definition, request, new Run.State(launch, null));
    latest = number;
    remember(run);
    run.relaunch(launch, variables);
    return run;
  }

  private void remember(Run run) {
    loaded.values().removeIf(it -> it.get() == null);
    loaded.put(run.number(), new WeakReference<>(run));
  }

  /**
   * The run with this number.
   *
   * @throws CommandException if its row cannot be read
   */
  public synchronized Optional<Run> find(int number) throws IOException {
    Run known = Optional.ofNullable(loaded.get(number)).map(WeakReference::get).orElse(null);
    if (known != null) {
      return Optional.of(known).filter(it -> it.startFailure().isEmpty());
    }
    List<byte[][]> rows =
        database
            .reads()
            .sql("SELECT definition, state FROM runs WHERE peer = ? AND number = ?")
            .params(peer, number)
            .query((row, _) -> new byte[][] {row.getBytes(1), row.getBytes(2)})
            .list();
    if (rows.isEmpty()) {
      return Optional.empty();
    }
    try {
      Run.Definition definition = JSON.readValue(rows.getFirst()[0], Run.Definition.class);
      RunRequest request =
          new RunRequest(
              Arguments.parse(definition.words()), definition.items(), definition.project());
      Run run =
          new Run(
              this,
              number,
              definition,
              request,
              JSON.readValue(rows.getFirst()[1], Run.State.class));
      remember(run);
      return Optional.of(run);
    } catch (RuntimeException | UsageException damaged) {
      throw new CommandException(
          "The record of run %s is damaged, so its files cannot be brought back. Its job has the label run=%<s on the page of your peer."
              .formatted(number));
    }
  }

  /** The numbers of all runs, the oldest first. */
  public NavigableSet<Integer> all() {
    return select("", _ -> true);
  }

  /** The numbers of the runs that are open. */
  public NavigableSet<Integer> open() {
    return select(" AND is_open = 1", run -> !run.isClosed());
  }

  /** The number of the run that a command has started or retried. */
  public Optional<Integer> launchedBy(String command) {
    return select(" AND request = ?", run -> run.launch().key().equals(command), command).stream()
        .findFirst();
  }

  /** The runs in memory are newer than their rows, so each condition is given in both forms. */
  private synchronized NavigableSet<Integer> select(
      String condition, Predicate<Run> test, Object... values) {
    NavigableSet<Integer> numbers = new TreeSet<>(numbers(condition, values));
    for (WeakReference<Run> reference : loaded.values()) {
      Run run = reference.get();
      if (run != null && run.startFailure().isEmpty() && test.test(run)) {
        numbers.add(run.number());
      } else if (run != null) {
        numbers.remove(run.number());
      }
    }
    return numbers;
  }

  private List<Integer> numbers(String condition, Object... values) {
    return database
        .reads()
        .sql("SELECT number FROM runs WHERE peer = ?" + condition)
        .param(peer)
        .params(values)
        .query((row, _) -> row.getInt(1))
        .list();
  }

  /** Queues the row of a run. A failure is logged, and the run's next write makes up for it. */
  CompletableFuture<Void> save(Run run, Run.State state) {
    byte[] definition = JSON.writeValueAsBytes(run.definition());
    byte[] json = JSON.writeValueAsBytes(state);

    String request = state.launch.key();
    int isOpen = state.ending == null ? 1 : 0;
    Write write =
        batch ->
            batch.add(
                "INSERT INTO runs (peer, number, request, is_open, definition, state) VALUES"
                    + " (?, ?, ?, ?, ?, ?) ON CONFLICT (peer, number) DO UPDATE SET request ="
                    + " excluded.request, is_open = excluded.is_open, state = excluded.state,"
                    + " definition = excluded.definition",
                peer,
                run.number(),
                request,
                isOpen,
                definition,
                json);
    long bytes = (long) definition.length + json.length;
    return state.variables == null && run.arguments().has(RunOption.ENV)
        ? database.writer().submitErasure(write, bytes)
        : database
            .writer()
            .submit(write, bytes, state.ending == null ? GroupWriter.LAZY : Duration.ZERO);
  }

  static Run.State copy(Run.State state) {
    return JSON.readValue(JSON.writeValueAsBytes(state), Run.State.class);
  }

  CompletableFuture<Void> save(int run, List<ItemRow> rows) {
    return database
        .writer()
        .submit(
            batch -> {
              for (ItemRow row : rows) {
                batch.add(
                    "INSERT INTO run_items (peer, run, item, ending) VALUES (?, ?, ?, ?) ON"
                        + " CONFLICT (peer, run, item) DO UPDATE SET ending = excluded.ending",
                    peer,
                    run,
                    row.item(),
                    JSON.writeValueAsBytes(row));
              }
            });
  }

  List<ItemRow> rows(int run) {
    return database
        .reads()
        .sql("SELECT ending FROM run_items WHERE peer = ? AND run = ?")
        .params(peer, run)
        .query((row, _) -> JSON.readValue(row.getBytes(1), ItemRow.class))
        .list();
  }

  static void await(CompletableFuture<Void> write) throws IOException {
    try {
      write.join();
    } catch (CompletionException failed) {
      throw new IOException(
          "Your peer cannot write to its disk or database: "
              + Objects.requireNonNullElse(failed.getCause(), failed).getMessage(),
          failed);
    }
  }

  synchronized void discard(Run run) {
    try {
      deleteRows(run.number());
    } catch (IOException unwritable) {
      LOG.debug("{} keeps its row", run, unwritable);
    }
  }

  private void deleteRows(int number) throws IOException {
    await(
        database
            .writer()
            .submit(
                batch -> {
                  batch.add("DELETE FROM run_items WHERE peer = ? AND run = ?", peer, number);
                  batch.add("DELETE FROM runs WHERE peer = ? AND number = ?", peer, number);
                }));
  }

  /** Deletes what runs have kept for {@code undo} a week after their last merge, and old runs. */
  public void expire(Instant now) throws IOException {
    for (File pool : Objects.requireNonNullElse(poolFolder("").toFile().listFiles(), new File[0])) {
      long used = Math.max(pool.lastModified(), new File(pool, "landings").lastModified());
      if (Instant.ofEpochMilli(used).plus(UNDO_TIME).isBefore(now)) {
        Folders.delete(pool.toPath());
      }
    }
    NavigableSet<Integer> closed = all();
    int newest = closed.isEmpty() ? 0 : closed.last();
    // The log of an open run tells its last merge what has come early.
    closed.removeAll(open());
    for (int number : closed) {
      Path log = folder(number).resolve("undo");
      if (Files.exists(log)
          && Files.getLastModifiedTime(log).toInstant().plus(UNDO_TIME).isBefore(now)) {
        Folders.delete(log);
      }
      if (number <= newest - KEPT && Files.notExists(log)) {
        deleteRows(number);
        Folders.delete(folder(number));
      }
    }
  }
}
