package io.grapevine.service;

import static java.util.Objects.requireNonNull;

import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates {@link ConditionalOnFeature}. */
final class OnFeatureCondition implements ConfigurationCondition {
  @Override
  public ConfigurationPhase getConfigurationPhase() {
    return ConfigurationPhase.REGISTER_BEAN;
  }

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    String feature = metadata.getAnnotations().get(ConditionalOnFeature.class).getString("value");
    String[] service =
        requireNonNull(context.getBeanFactory())
            .getBeanNamesForType(ServiceConfiguration.class, false, false);
    return context
        .getEnvironment()
        .getProperty("grapevine." + feature + ".enabled", Boolean.class, service.length > 0);
  }
}
