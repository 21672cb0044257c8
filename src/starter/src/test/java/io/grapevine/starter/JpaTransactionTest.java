package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import io.grapevine.starter.TestApplications.WithDatabase;
import jakarta.persistence.EntityManagerFactory;
import java.nio.file.Path;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionTemplate;

/** JPA's transaction manager binds its connection differently from the one for JDBC. */
@Tag("slow")
class JpaTransactionTest {
  static class WithJpa {
    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
      var factory = new LocalContainerEntityManagerFactoryBean();
      factory.setDataSource(dataSource);
      factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      factory.setPackagesToScan("no.entities");
      return factory;
    }

    @Bean
    JpaTransactionManager jpaTransactionManager(EntityManagerFactory factory) {
      return new JpaTransactionManager(factory);
    }
  }

  @Test
  void jobExistsOnlyIfItsJpaTransactionCommits(@TempDir Path folder) throws Exception {
    List<String> settings =
        TestApplications.instance(
            folder,
            TestApplications.freshH2Url(),
            "grapevine.storage.url=jdbc:sqlite:" + folder.resolve("jobs.db"));
    try (var applications = new TestApplications()) {
      var context = applications.start(settings, WithDatabase.class, WithJpa.class);
      JobClient jobs = context.getBean(JobClient.class);
      var transaction = new TransactionTemplate(context.getBean(JpaTransactionManager.class));

      JobId undone =
          transaction.execute(
              status -> {
                status.setRollbackOnly();
                return jobs.submit("echo", 1);
              });
      JobId committed =
          transaction.execute(
              _ -> {
                context.getBean(JdbcClient.class).sql("SELECT 1").query().singleValue();
                return jobs.submit("echo", 2);
              });

      assertThat(jobs.await(committed, PATIENCE).as(Integer.class)).isEqualTo(2);
      assertThat(jobs.find(undone)).isEmpty();
    }
  }
}
