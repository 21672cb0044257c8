package io.grapevine.service;

import static io.grapevine.observability.GrapevineMeter.CALLBACKS_PENDING;
import static io.grapevine.observability.GrapevineMeter.CALLBACK_ATTEMPTS;
import static io.grapevine.observability.GrapevineMeter.tag;

import io.grapevine.callback.CallbackSender;
import io.grapevine.callback.WebhookClient;
import io.grapevine.job.CallbackStatus.State;
import io.grapevine.rest.access.Access;
import io.grapevine.service.settings.CallbackProperties;
import io.grapevine.starter.CallbackFactory;
import io.grapevine.starter.Peer;
import io.grapevine.starter.settings.LocalMachine;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.work.http.NameResolver;
import io.grapevine.work.http.TargetPolicy;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.security.NoSuchAlgorithmException;
import java.time.InstantSource;
import javax.net.ssl.SSLContext;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Sends callbacks, which are signed with secrets that are derived from the API keys. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(CallbackProperties.class)
class CallbackConfiguration {
  @Bean
  CallbackFactory grapevineCallbacks(CallbackProperties properties, Access access) {
    SSLContext tls;
    try {
      tls = SSLContext.getDefault();
    } catch (NoSuchAlgorithmException unusable) {
      throw new StartupException(
          "TLS is not available. Check the javax.net.ssl options of Java.", unusable);
    }
    return (storage, host, isRequester) -> {
      TargetPolicy policy =
          new TargetPolicy(
              properties.allowedNetworks(), () -> LocalMachine.addresses(host.addresses()));
      InstantSource clock = storage.database().clock();
      WebhookClient client =
          new WebhookClient(policy, NameResolver.system(), tls, access::callbackSecret, clock);
      CallbackSender sender = new CallbackSender(storage.callbacks(), client, clock);
      if (isRequester) {
        sender.start();
      }
      return sender;
    };
  }

  /**
   * Registers the callback meters for all states up front, so that every time series exists from
   * startup.
   */
  @Bean
  MeterBinder grapevineCallbackMeters(Peer peer) {
    CallbackSender sender = (CallbackSender) peer.callbacks();
    return registry -> {
      CALLBACKS_PENDING.gauge(registry, sender::pending);
      for (State state : State.values()) {
        CALLBACK_ATTEMPTS.counts(registry, sender, it -> it.attemptsEndingAs(state), tag(state));
      }
    };
  }
}
