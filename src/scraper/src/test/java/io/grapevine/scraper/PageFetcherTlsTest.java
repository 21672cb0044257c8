package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.testing.RawServer;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.NameResolver;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A target with a certificate for good.example, to whose address every name leads. */
@Tag("nightly")
class PageFetcherTlsTest {

  private static final String PASSWORD = "changeit";

  @TempDir private Path folder;

  private SSLContext tls() throws Exception {
    Path file = folder.resolve("keys.p12");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=good.example",
                "-ext",
                "san=dns:good.example",
                "-storetype",
                "PKCS12",
                "-keystore",
                file.toString(),
                "-storepass",
                PASSWORD)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("keytool.log").toFile())
            .start();
    assertThat(keytool.waitFor(60, TimeUnit.SECONDS)).isTrue();
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      keys.load(in, PASSWORD.toCharArray());
    }
    KeyManagerFactory mine = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    mine.init(keys, PASSWORD.toCharArray());
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(keys);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(mine.getKeyManagers(), trust.getTrustManagers(), null);
    return tls;
  }

  private static FetchedPage fetch(PageFetcher fetcher, String url) throws Exception {
    return fetcher.fetch(new PageRequest(url, null, null), TestContext.of("{}"));
  }

  @Test
  void certificateIsCheckedAgainstTheHostName() throws Exception {
    SSLContext tls = tls();
    ScrapeConfig config =
        Records.with(
            ScrapeConfig.DEFAULT,
            Map.of(
                "allowedTargets",
                ScrapeFixture.LOOPBACK,
                "politeness",
                ScrapeFixture.NO_POLITENESS));
    NameResolver everyName = host -> List.of(InetAddress.ofLiteral("127.0.0.1"));
    byte[] answer = RawServer.response("200 OK\r\nContent-Type: text/plain", "hi".getBytes(UTF_8));
    try (RawServer server =
            new RawServer(
                tls.getServerSocketFactory()
                    .createServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1")),
                (line, out) -> out.write(answer));
        PageFetcher trusting = new PageFetcher(config, everyName, tls, Set::of);
        PageFetcher usual = new PageFetcher(config, everyName, SSLContext.getDefault(), Set::of)) {
      String good = "https://good.example:" + server.port() + "/";
      assertThat(fetch(trusting, good).body().bytes().length).isEqualTo(2);
      assertThatThrownBy(() -> fetch(trusting, good.replace("good", "evil")))
          .isInstanceOf(WorkFailedException.class)
          .hasMessageContaining("failed the TLS handshake");
      assertThatThrownBy(() -> fetch(usual, good))
          .isInstanceOf(WorkFailedException.class)
          .hasMessageContaining("failed the TLS handshake");
    }
  }
}
