package io.grapevine.starter;

import java.util.Map;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Checks the settings of a peer inside another application, and supplies the checked records as the
 * {@code @ConfigurationProperties} beans.
 *
 * <p>If Spring bound them a second time, it would need Grapevine's converters in the application's
 * conversion service. That service is not Grapevine's to change, and the application may replace
 * it.
 */
final class EmbeddedSettings implements BeanFactoryPostProcessor {
  private final ConfigurableEnvironment environment;

  EmbeddedSettings(ConfigurableEnvironment environment) {
    this.environment = environment;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    Map<Class<?>, Object> checked = new SettingsCheck().bindEmbedded(environment);
    for (String name : beans.getBeanDefinitionNames()) {
      if (beans.getBeanDefinition(name) instanceof AbstractBeanDefinition definition
          && definition.hasBeanClass()
          && checked.get(definition.getBeanClass()) instanceof Record settings) {
        definition.setInstanceSupplier(() -> settings);
      }
    }
  }
}
