package io.grapevine.run.api;

import io.grapevine.coordination.BatchService;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.PeerNames;
import io.grapevine.files.FileExchange;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.rest.access.AccessProperties;
import io.grapevine.rest.files.Trees;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.job.Machines;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.RunStore;
import io.grapevine.run.worker.Gpus;
import io.grapevine.run.worker.RunHandler;
import io.grapevine.starter.settings.IdentityProperties;
import io.grapevine.storage.sql.Database;
import io.grapevine.testing.FakeChannels;
import io.grapevine.testing.FakeCoordinationService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Adds the calls of this feature to the HTTP API of a {@code RestTest}, which has no peer. */
@Import(RunApi.class)
public class RunSlice {
  @Bean
  IdentityProperties identity() throws IOException {
    return new IdentityProperties(
        Files.createTempDirectory(Path.of("target"), "run-api").resolve("peer.key"));
  }

  @Bean
  FakeChannels channels() {
    return new FakeChannels();
  }

  @Bean
  Lending lending(IdentityProperties identity, AccessProperties access) throws IOException {
    return new Lending(identity.keyFile().resolveSibling("lending.json"), access.open());
  }

  @Bean
  RunHandler handler(IdentityProperties identity, Lending lending) {
    return new RunHandler(
        lending,
        Gpus.ofThisMachine(),
        identity.keyFile().resolveSibling("runs"),
        List.of(),
        0,
        false);
  }

  @Bean
  Consent consent(
      IdentityProperties identity, Lending lending, NetworkMembers members, PeerNames names)
      throws IOException {
    Path data = identity.keyFile().resolveSibling("");
    return Consent.start(data, lending, members, names, Runnable::run);
  }

  @Bean
  Machines machines(
      PeerNames names,
      NetworkMembers members,
      CoordinationService service,
      Consent consent,
      Lending lending) {
    return new Machines(names, members, service, consent, lending);
  }

  @Bean
  Runs runs(
      FakeCoordinationService service,
      BatchService batches,
      FakeChannels channels,
      FileExchange files,
      Trees trees,
      Machines machines,
      Database database,
      IdentityProperties identity) {
    Path data = identity.keyFile().resolveSibling("");
    RunJobs jobs =
        new RunJobs(
            service, FakeRuns.journalOf(service), batches, channels, files, trees, machines);
    database.migrate("run");
    RunStore store =
        new RunStore(database, machines.names().self(), data.resolve("own-runs"), files.store());
    return new Runs(store, jobs, new ProjectCache(data));
  }
}
