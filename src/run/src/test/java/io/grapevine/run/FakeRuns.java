package io.grapevine.run;

import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JournalReader;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.rest.FakeBatchService;
import io.grapevine.rest.FakeMembers;
import io.grapevine.run.command.Dispatcher;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.job.Machines;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.rules.Project;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.socket.CommandServer;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.RunStore;
import io.grapevine.run.store.User;
import io.grapevine.storage.sql.Database;
import io.grapevine.testing.Databases;
import io.grapevine.testing.FakeChannels;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/** The runs of a peer without a network: a real store and socket, and fakes for jobs and files. */
public final class FakeRuns implements Closeable {
  public final FakeCoordinationService service = new FakeCoordinationService();
  public final FakeMembers members = new FakeMembers();
  public final FakeBatchService batches = new FakeBatchService();
  public final Database database = Databases.inMemory("run");
  public final Path data;
  public final RunJobs jobs;
  public final ProjectCache cache;
  public final RunStore store;
  public final FakeTerminal user;

  private final Path home;
  private final Runs runs;
  private final CommandServer server;

  /** The peer's directory is inside the home folder. */
  @SuppressWarnings("NullAway") // Only the output of a finished job needs Trees.
  public FakeRuns(Path home) throws IOException {
    this.home = home.toRealPath();
    data = this.home.resolve("data");
    PrivateFiles.createDirectories(data);
    Lending lending = new Lending(data.resolve("lending.json"), false);
    Consent consent = Consent.start(data, lending, members, service.names(), Runnable::run);
    Machines machines = new Machines(service.names(), members, service, consent, lending);
    jobs =
        new RunJobs(
            service,
            journalOf(service),
            batches,
            new FakeChannels(),
            new FakeFiles(data),
            null,
            machines);
    cache = new ProjectCache(data);
    store = reopenStore();
    runs = new Runs(store, jobs, cache);
    server = new CommandServer(data, new Dispatcher(runs, false));
    user = new FakeTerminal(this.home);
    user.environment.put("GRAPEVINE_ACCESS_KEYFILE", data.resolve("access.key").toString());
  }

  /** A journal that can only be read. */
  public static JobJournal journalOf(JournalReader reader) {
    return (JobJournal)
        java.lang.reflect.Proxy.newProxyInstance(
            JobJournal.class.getClassLoader(),
            new Class<?>[] {JobJournal.class},
            (_, method, arguments) -> method.invoke(reader, arguments));
  }

  /** The store as the next process of the peer would find it. */
  public RunStore reopenStore() {
    return new RunStore(database, service.names().self(), data.resolve("own-runs"), jobs.store());
  }

  /** The folder in which runs and commands start. */
  public Path folder() throws IOException {
    return Files.createDirectories(home.resolve("project"));
  }

  /** Records a run that is no sweep. Nothing submits it. */
  public Run create(String... words) throws IOException {
    return create(List.of(words), new Items(Map.of()), List.of(), Map.of());
  }

  /** Records a run, with the machines of {@code --on all} and the values of {@code --env}. */
  public Run create(
      List<String> words, Items items, List<String> machines, Map<String, String> variables)
      throws IOException {
    Project project = new Project(folder(), "");
    List<Integer> all = IntStream.range(0, items.count()).boxed().toList();
    return store.create(
        new Run.Definition(
            words, folder(), project, project.inode(), items, machines, Instant.now()),
        new RunRequest(Arguments.parse(words), items, project),
        new Run.Launch(
            UUID.randomUUID().toString(),
            all,
            false,
            new User(user.environment, ""),
            Run.Streams.DETACHED),
        variables);
  }

  /** Gives a run a job that waits, and a project without files. */
  public Job submit(Run run) {
    Job job = service.given("run", "{}", Map.of());
    run.markSent(new Run.Sent(Tree.EMPTY.id().toString(), 0, 0, "", ""), Tree.EMPTY);
    run.markSubmitted(job.id());
    return job;
  }

  /**
   * Runs a command with the Java client, and returns its exit code. {@link #user} has its output.
   */
  public int grapevine(String... words) throws IOException {
    return new CommandLine(user.in(folder())).run(words);
  }

  @Override
  public void close() throws IOException {
    server.close();
    runs.close();
    database.close();
  }
}
