package io.grapevine.service;

import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerAutoConfiguration;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.annotation.Conditional;

/**
 * Applies the auto-configuration of a feature if the setting {@code grapevine.NAME.enabled} is
 * true. Without that setting a feature is on in Grapevine's own service, and off in an application
 * that embeds a peer. The auto-configuration must come after {@link PeerAutoConfiguration}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ConditionalOnBean(Peer.class)
@Conditional(OnFeatureCondition.class)
public @interface ConditionalOnFeature {
  /** The name of the feature, which is also the name of its package. */
  String value();
}
