package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.doctor.FailedJoin;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.host.Host;
import io.grapevine.network.membership.Membership;
import io.grapevine.rest.access.DashboardMode;
import io.grapevine.service.doctor.EndpointCheck.Server;
import io.grapevine.service.settings.HttpProperties;
import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerExtension;
import io.grapevine.starter.settings.IdentityProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.HttpUrl;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Configures this peer's diagnostic checks, and the protocol that serves the checks of other peers.
 */
@Configuration(proxyBeanMethods = false)
public class DoctorConfiguration {
  @Bean
  PeerExtension grapevineCheckups(Membership membership) {
    return peer ->
        peer.ownHost()
            .ifPresent(
                host ->
                    DiagnosticProtocol.serve(host, InstantSource.system(), membership.isPrivate()));
  }

  @Bean
  Finding.Doctor grapevineDoctor(
      Peer peer,
      Membership membership,
      IdentityProperties identity,
      NetworkProperties network,
      PeerProperties own,
      HttpProperties http,
      Optional<BoundedHttpClient> client,
      Optional<DashboardMode> dashboard) {
    Path data = identity.keyFile().toAbsolutePath().resolveSibling("");
    PeerCoordination service = peer.coordination();
    List<Server> servers = new ArrayList<>();
    if (own.roles().contains(Role.WORKER)) {
      for (var one : http.endpoints().entrySet()) {
        URI url = HttpUrl.parse(Objects.requireNonNull(one.getValue().url())).uri();
        servers.add(new Server("work type " + one.getKey(), url));
      }
    }
    List<Finding.Check> checks =
        List.of(
            peer.host() instanceof Host host
                ? new NetworkCheck(
                    host,
                    membership,
                    service.names(),
                    () -> service.workers().stream().map(one -> one.announcement().peer()).toList(),
                    network.bootstrap(),
                    new FailedJoin(data),
                    InstantSource.system(),
                    dashboard.isEmpty())
                : new BootstrapCheck(peer.host(), network.bootstrap()),
            // An application with a dashboard serves no HTTP endpoints, and has no client for them.
            client.<Finding.Check>map(it -> new EndpointCheck(it, servers)).orElse(List::of),
            new QuarantineCheck(service, service.names()),
            () ->
                peer.store().files().outage().stream()
                    .map(
                        it ->
                            Finding.error(
                                "bucket",
                                "Jobs with files are on hold, and uploads are being refused.",
                                it.detail()))
                    .toList(),
            new FilesCheck(peer.backend()::fileUsage),
            new QueueCheck(peer.store().queue(), service),
            new MachineCheck(
                peer.store()::health,
                data,
                service::offDuty,
                () -> {
                  // Leave HTTP endpoints to EndpointCheck, which probes them afresh. The worker's
                  // view of them may be seconds old.
                  Map<WorkType, String> obstacles = service.obstacles();
                  obstacles.keySet().removeIf(type -> http.endpoints().containsKey(type.name()));
                  return obstacles;
                }));
    return new PeerDoctor(checks);
  }
}
