package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.ssl.DefaultJavaSSLFactory;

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
    assertThat(source.getSocketTimeout()).as("a default that the URL leaves alone").isEqualTo(15);
  }

  @ParameterizedTest
  @CsvSource({
    "application_name, ApplicationName, billing",
    "gssencmode, gssEncMode, disable",
    "require_auth, requireAuth, scram-sha-256",
    "sslnegotiation, sslNegotiation, direct"
  })
  void parameterOfLibpqGetsTheNameOfTheDriver(String name, String property, String value)
      throws SQLException {
    assertThat(source("postgres://db/jobs?" + name + "=" + value).getProperty(property))
        .isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgresql://ada:hush@db/jobs?sslmode=require&channel_binding=require",
        "postgresql://ada:hush@db/jobs?sslmode=require&options=endpoint%3Dep-cool-1",
        "postgres://ada.project:hush@db/jobs?sslmode=require&supa=base-pooler.x",
        "postgres://ada.project:hush@db/jobs?pgbouncer=true",
        "postgres://ada:hush@db/jobs?sslmode=verify-full&sslrootcert=global-bundle.pem",
        "postgres://ada:hush@db/jobs?keepalives=1&client_encoding=UTF8",
        "postgres://ada:hush@db/jobs?",
        "jdbc:postgresql://db/jobs?user=ada&password=hush&sslmode=require&channelBinding=require",
        "jdbc:postgresql://db/jobs?password=hush&prepareThreshold=0&user=ada&",
        "jdbc:postgresql://db/jobs?user=ada&password=hush&ssl=true"
      })
  void urlOfAHostingProviderIsAccepted(String url) {
    assertThat(source(url).getPassword()).isEqualTo("hush");
  }

  @ParameterizedTest
  @CsvSource({
    "schema=staging, schema",
    "search_path=staging, search_path",
    "currentschema=staging, currentschema",
    "host=other, host",
    "keepalives=0, keepalives",
    "sslmode=require&connection_limit=1, connection_limit"
  })
  void unknownParameterIsRefusedByName(String parameters, String name) {
    for (String url : List.of("postgres://ada:hush@db/jobs?", "jdbc:postgresql://db/jobs?")) {
      assertThatThrownBy(() -> source(url + parameters))
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("'" + name + "'");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"password=a&hush", "password=a&hush=b", "sslpassword=a&hush"})
  void unknownParameterThatMayBePartOfAPasswordIsNotNamed(String parameters) {
    assertThatThrownBy(() -> source("jdbc:postgresql://db/jobs?" + parameters))
        .hasMessageContaining("after the password")
        .hasMessageNotContaining("hush");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "target_session_attrs=read-write",
        "target_session_attrs=primary",
        "target_session_attrs=any",
        "targetServerType=primary",
        "targetServerType=preferPrimary"
      })
  void primaryIsChosenAmongTheHosts(String parameter) {
    assertThat(source("postgres://one,two/jobs?" + parameter).getTargetServerType())
        .isEqualTo("primary");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "target_session_attrs=read-only",
        "target_session_attrs=prefer-standby",
        "targetServerType=secondary"
      })
  void requestForAStandbyIsRefused(String parameter) {
    assertThatThrownBy(() -> source("postgres://one,two/jobs?" + parameter))
        .hasMessageContaining("primary");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&sslmode=verify-full"})
  void systemAsRootCertificateVerifiesTheServerWithTheTrustStoreOfJava(String mode) {
    PGSimpleDataSource source = source("postgres://db/jobs?sslrootcert=system" + mode);

    assertThat(source.getSslfactory()).isEqualTo(DefaultJavaSSLFactory.class.getName());
    assertThat(source.getSslMode()).isEqualTo("verify-full");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"sslmode=require", "sslmode=verify-ca", "sslcert=a", "sslkey=a", "sslfactory=a.B"})
  void systemAsRootCertificateIsRefusedWithOtherTlsParameters(String parameter) {
    assertThatThrownBy(() -> source("postgres://db/jobs?sslrootcert=system&" + parameter))
        .hasMessageContaining("sslmode=verify-full");
  }

  private static PGSimpleDataSource source(String url) {
    return Postgres.source(DatabaseConfig.of(url));
  }
}
