package io.grapevine.starter;

import io.grapevine.starter.settings.AutoConfigurations;
import io.grapevine.starter.settings.SettingsCheck;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Validates the settings of an embedded peer, and supplies the validated records as the
 * {@code @ConfigurationProperties} beans.
 *
 * <p>If Spring bound them again, Grapevine's converters would have to be registered in the
 * application's conversion service. Grapevine must not modify that service, and the application may
 * replace it.
 */
final class EmbeddedSettings implements BeanFactoryPostProcessor {
  private final ConfigurableEnvironment environment;

  EmbeddedSettings(ConfigurableEnvironment environment) {
    this.environment = environment;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    // The defaults depend on the application's DataSource, which does not exist yet.
    Supplier<Map<Class<?>, Object>> checked =
        SingletonSupplier.of(
            () ->
                new SettingsCheck()
                    .bindEmbedded(
                        environment,
                        beans
                            .getBean(EmbeddedDefaults.class)
                            .withDefaults(ConfigurationPropertySources.get(environment))));
    List<Class<?>> records = AutoConfigurations.settings();
    for (String name : beans.getBeanDefinitionNames()) {
      if (beans.getBeanDefinition(name) instanceof AbstractBeanDefinition definition
          && definition.hasBeanClass()
          && records.contains(definition.getBeanClass())) {
        definition.setInstanceSupplier(() -> checked.get().get(definition.getBeanClass()));
        definition.setDependsOn("grapevineDefaults");
      }
    }
  }
}
