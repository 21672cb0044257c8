package io.grapevine.config;

import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.PrivateFiles;
import io.grapevine.network.CheckpointExchange;
import io.grapevine.rest.access.AccessProperties;
import io.grapevine.work.run.Lenders;
import io.grapevine.work.run.Lending;
import io.grapevine.work.run.RunHandler;
import io.grapevine.work.run.RunPeer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.env.ConfigTreePropertySource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;

/** Commands of other machines. Their files are beside the identity of the peer. */
@Configuration(proxyBeanMethods = false)
class LendingConfiguration {
  @Bean
  Lending lending(IdentityProperties identity, AccessProperties access) {
    try {
      PrivateFiles.createDirectoryOf(identity.keyFile());
      return new Lending(identity.keyFile().resolveSibling("lending.json"), access.open());
    } catch (IOException unusable) {
      throw new StartupException(String.valueOf(unusable.getMessage()), unusable);
    }
  }

  @Bean
  Lenders lenders(IdentityProperties identity) {
    try {
      return new Lenders(identity.keyFile().resolveSibling("lenders"), InstantSource.system());
    } catch (IOException damaged) {
      throw new StartupException(String.valueOf(damaged.getMessage()), damaged);
    }
  }

  @Bean
  RunHandler runHandler(
      Lending lending,
      IdentityProperties identity,
      AccessProperties access,
      NetworkProperties network,
      StorageProperties storage,
      WorkerProperties worker,
      ConfigurableEnvironment environment) {
    Path data = Objects.requireNonNull(identity.keyFile().toAbsolutePath().getParent());
    List<Path> secrets =
        new ArrayList<>(List.of(data, access.keyFile(), Path.of("/etc/default/grapevine")));
    Optional.ofNullable(network.keyFile()).ifPresent(secrets::add);
    // The command grapevine: its records of runs, and the peer that it starts.
    secrets.add(userFolder(environment, "XDG_STATE_HOME", ".local/state"));
    secrets.add(userFolder(environment, "XDG_CACHE_HOME", ".cache"));
    secrets.add(userFolder(environment, "XDG_DATA_HOME", ".local/share"));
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
    return new RunHandler(lending, data.resolve("runs"), secrets, worker.onlyWhenIdle());
  }

  private static Path userFolder(
      ConfigurableEnvironment environment, String variable, String standard) {
    String base = environment.getProperty(variable, "");
    String home = environment.getProperty("HOME", System.getProperty("user.home"));
    return (base.isEmpty() ? Path.of(home, standard) : Path.of(base)).resolve("grapevine");
  }

  /** The peer needs its handlers, so the handler gets its peer only here. */
  @Bean
  CheckpointExchange checkpoints(
      Peer peer, PeerNames names, IdentityProperties identity, RunHandler handler) {
    CheckpointExchange checkpoints =
        new CheckpointExchange(
            peer.host(),
            peer.files(),
            identity.keyFile().resolveSibling("checkpoints"),
            id -> peer.journal().find(id).filter(job -> job.spec().type().equals(Lending.TYPE)));
    handler.start(new RunPeer(peer.peerId(), names.own(), peer.files(), checkpoints));
    return checkpoints;
  }
}
