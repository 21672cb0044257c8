package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** The URIs that hosting providers give in place of a JDBC URL. */
class PostgresUrlTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          postgres://ada:hush@db/jobs                | ada    | hush         | db:5432/jobs
          postgresql://ada:hush@db.test:6543/jobs    | ada    | hush         | db.test:6543/jobs
          postgres://ada%40db:a%2Fb%3F%25@db/my%20db | ada@db | a/b?%        | db:5432/my db
          postgres://ada:a+b&c=d:e@f#@db/jobs        | ada    | a+b&c=d:e@f# | db:5432/jobs
          postgres://ada@[::1]:5433/jobs             | ada    |              | [::1]:5433/jobs
          postgres://db/jobs?user=ada&password=a+b   | ada    | a+b          | db:5432/jobs
          """)
  void uriGivesTheUserThePasswordAndTheAddress(
      String uri, String user, @Nullable String password, String address) {
    PGSimpleDataSource source = Postgres.source(DatabaseConfig.of(uri));

    assertThat(source.getUser()).isEqualTo(user);
    assertThat(source.getPassword()).isEqualTo(password);
    assertThat(Postgres.name(source)).isEqualTo(address);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"SslMode=VerifyFull", "ssl=require", "sslMode=verify-full", "sslmode=no-verify"})
  void tlsParameterThatWouldHaveNoEffectIsRefused(String parameter) {
    assertThatThrownBy(() -> Postgres.source(DatabaseConfig.of("postgres://db/jobs?" + parameter)))
        .hasMessageContaining("sslmode=verify-full");
  }

  /** With sslmode=require, libpq checks the server against that file, but the driver does not. */
  @ParameterizedTest
  @ValueSource(strings = {"", "&sslmode=prefer", "&sslmode=require"})
  void rootCertificateThatWouldNotBeCheckedIsRefused(String mode) {
    var config = DatabaseConfig.of("postgres://db/jobs?sslrootcert=ca.pem" + mode);

    assertThatThrownBy(() -> Postgres.source(config)).hasMessageContaining("sslmode=verify-full");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sslmode=verify-ca", "sslmode=verify-full", "ssl=true"})
  void rootCertificateThatIsCheckedReachesTheDriver(String mode) {
    var config = DatabaseConfig.of("postgres://db/jobs?sslrootcert=ca.pem&" + mode);

    assertThat(Postgres.source(config).getSslRootCert()).isEqualTo("ca.pem");
  }

  @Test
  void parametersOfLibpqReachTheDriver() {
    String parameters = "sslmode=verify-full&channel_binding=require&connect_timeout=9";
    PGSimpleDataSource source =
        Postgres.source(DatabaseConfig.of("postgres://ada:hush@db/jobs?" + parameters));

    assertThat(source.getSslMode()).isEqualTo("verify-full");
    assertThat(source.getChannelBinding()).isEqualTo("require");
    assertThat(source.getConnectTimeout()).isEqualTo(9);
  }
}
