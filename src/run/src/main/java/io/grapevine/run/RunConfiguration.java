package io.grapevine.run;

import io.grapevine.coordination.BatchService;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.files.FileExchange;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.os.BaseDirectory;
import io.grapevine.os.OperatingSystem;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessProperties;
import io.grapevine.rest.files.Trees;
import io.grapevine.run.api.RunApi;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.channel.stream.ChannelProtocol;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.job.Machines;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.RunStore;
import io.grapevine.run.worker.Gpus;
import io.grapevine.run.worker.RunHandler;
import io.grapevine.run.worker.RunPeer;
import io.grapevine.service.SettingsFiles;
import io.grapevine.starter.ModuleTables;
import io.grapevine.starter.Peer;
import io.grapevine.starter.settings.IdentityProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.starter.settings.StorageProperties;
import io.grapevine.starter.settings.WorkerProperties;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.env.ConfigTreePropertySource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The beans of the feature while it is on. Their files are beside the identity of the peer. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnBean(Peer.class)
@ConditionalOnBooleanProperty(name = "grapevine.run.enabled", matchIfMissing = true)
@Conditional(RunConfiguration.NotOnWindows.class)
@Import(RunApi.class)
class RunConfiguration {
  /** Commands need a POSIX system, so the feature is always off on Windows. */
  static final class NotOnWindows implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return !OperatingSystem.WINDOWS.isCurrent();
    }
  }

  @Bean
  ModuleTables grapevineRunTables() {
    return new ModuleTables("run");
  }

  @Bean
  Lending grapevineLending(
      IdentityProperties identity, ObjectProvider<AccessProperties> access, RunProperties run) {
    try {
      PrivateFiles.createDirectoryOf(identity.keyFile());
      boolean isOpen = access.stream().anyMatch(AccessProperties::open);
      Lending lending = new Lending(identity.keyFile().resolveSibling("lending.json"), isOpen);
      Optional<String> refusal =
          run.lendTo().isEmpty() ? Optional.empty() : lending.fix(run.lendTo());
      if (refusal.isPresent()) {
        throw new StartupException(
            "grapevine.run.lend-to is set, but this machine cannot be lent. " + refusal.get(),
            null);
      }
      return lending;
    } catch (IOException unusable) {
      throw new StartupException(String.valueOf(unusable.getMessage()), unusable);
    }
  }

  @Bean
  Consent grapevineConsent(
      Lending lending, NetworkMembers members, PeerNames names, IdentityProperties identity) {
    Path data = identity.keyFile().toAbsolutePath().resolveSibling("");
    try {
      return Consent.start(
          data, lending, members, names, Thread.ofVirtual().name("grapevine-consent")::start);
    } catch (IOException unusable) {
      throw new StartupException(String.valueOf(unusable.getMessage()), unusable);
    }
  }

  @Bean
  Machines grapevineMachines(
      PeerNames names,
      NetworkMembers members,
      CoordinationService service,
      Consent consent,
      Lending lending) {
    return new Machines(names, members, service, consent, lending);
  }

  @Bean
  ChannelProtocol grapevineChannelProtocol() {
    return new ChannelProtocol();
  }

  @Bean
  JobChannels grapevineJobChannels(ChannelProtocol channels, Peer peer) {
    return channels.of(peer).requester();
  }

  /** The files of runs are beside the access key, by which the command finds its peer. */
  @Bean(destroyMethod = "")
  Runs grapevineRuns(
      Peer peer,
      JobChannels channels,
      BatchService batches,
      FileExchange files,
      Trees trees,
      Machines machines,
      Access access) {
    Path data = access.keyFile().resolveSibling("");
    RunJobs jobs =
        new RunJobs(peer.coordination(), peer.journal(), batches, channels, files, trees, machines);
    RunStore store =
        new RunStore(
            peer.journal().database(), peer.peerId(), data.resolve("own-runs"), jobs.store());
    return new Runs(store, jobs, new ProjectCache(data));
  }

  @Bean
  OwnRunsLifecycle grapevineOwnRuns(Runs runs, Access access) {
    return new OwnRunsLifecycle(runs, access);
  }

  @Bean
  Gpus grapevineGpus() {
    return Gpus.ofThisMachine();
  }

  @Bean
  @DependsOn("grapevineConsent") // No command of a removed machine may be resumed.
  RunHandler grapevineRunHandler(
      Lending lending,
      Gpus gpus,
      IdentityProperties identity,
      ObjectProvider<AccessProperties> access,
      NetworkProperties network,
      StorageProperties storage,
      WorkerProperties worker,
      ConfigurableEnvironment environment) {
    Path data = Objects.requireNonNull(identity.keyFile().toAbsolutePath().getParent());
    List<Path> secrets = new ArrayList<>(List.of(data));
    // Only if need be, since a secret in /etc makes the sandbox open each of its neighbours singly.
    Optional.of(Path.of("/etc/default/grapevine"))
        .filter(Files::isReadable)
        .ifPresent(secrets::add);
    access.ifAvailable(
        keys ->
            Stream.of(keys.keyFile().getFileName().toString(), "commands", "own-runs", "projects")
                .map(keys.keyFile()::resolveSibling)
                .filter(path -> !path.toAbsolutePath().startsWith(data))
                .forEach(secrets::add));
    Optional.ofNullable(network.keyFile()).ifPresent(secrets::add);
    // The command grapevine, and the peer that it starts.
    Path home = Path.of(environment.getProperty("HOME", System.getProperty("user.home")));
    for (var base : List.of(BaseDirectory.STATE, BaseDirectory.CACHE, BaseDirectory.DATA)) {
      secrets.add(base.of(home, environment::getProperty).resolve("grapevine"));
    }
    secrets.addAll(SettingsFiles.of(environment));
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source instanceof ConfigTreePropertySource tree) {
        secrets.add(tree.getSource());
      }
    }
    Stream.of("", "-wal", "-shm")
        .map(storage.url().replaceAll("^jdbc:sqlite:|\\?.*", "")::concat)
        .filter(name -> new File(name).exists())
        .forEach(name -> secrets.add(Path.of(name)));
    Stream.of("server.ssl.key-store", "server.ssl.certificate-private-key")
        .map(setting -> environment.getProperty(setting, "").replaceFirst("^file:", ""))
        .filter(name -> new File(name).exists())
        .forEach(name -> secrets.add(Path.of(name)));
    return new RunHandler(
        lending, gpus, data.resolve("runs"), secrets, worker.processors(), worker.onlyWhenIdle());
  }

  @Bean
  Finding.Check grapevineSandboxCheck(Lending lending) {
    return lending::examine;
  }

  /** The peer needs its handlers, so the handler gets its peer only here. */
  @Bean
  CheckpointExchange grapevineCheckpoints(
      Peer peer,
      PeerNames names,
      FileExchange files,
      IdentityProperties identity,
      RunHandler handler,
      ChannelProtocol channels) {
    CheckpointExchange checkpoints =
        new CheckpointExchange(
            peer.host(),
            files,
            identity.keyFile().resolveSibling("checkpoints"),
            id -> peer.journal().find(id).filter(job -> job.spec().type().equals(Lending.TYPE)));
    handler.start(
        new RunPeer(peer.peerId(), names.own(), files, checkpoints, channels.of(peer).worker()));
    return checkpoints;
  }
}
