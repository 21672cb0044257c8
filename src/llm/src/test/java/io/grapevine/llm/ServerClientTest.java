package io.grapevine.llm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.work.http.BoundedHttpClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ServerClientTest {
  private static final int DEFAULT_SLOTS = 3;
  private static final String DIGEST = "a".repeat(64);

  private FakeServer server;
  private BoundedHttpClient client;

  @BeforeEach
  void serve() throws Exception {
    server = new FakeServer();
    client = new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(5), 8);
  }

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  private @Nullable ServerState look(@Nullable ServerState before) throws Exception {
    return new ServerClient(client, server.url(), null, DEFAULT_SLOTS, Map.of()).probe(before);
  }

  private FakeServer models(String list) {
    return server.json("/v1/models", "{\"data\":[%s]}".formatted(list.replace('\'', '"')));
  }

  @Test
  void ollamaOffersItsLocalModelsWithTheirDigests() throws Exception {
    server
        .json("/api/version", "{\"version\":\"0.40.4\"}")
        .json(
            "/api/tags",
            """
            {"models":[{"name":"a:1b","digest":"%s"},{"name":"b:2b"},
             {"name":"c:cloud","remote_host":"https://elsewhere"},{"name":"two words"}]}
            """
                .formatted(DIGEST));
    ServerState found = look(null);
    assertThat(found).isNotNull();
    assertThat(found.isOllama()).isTrue();
    assertThat(found.slots()).isEqualTo(DEFAULT_SLOTS);
    assertThat(found.models().values())
        .containsExactly(new Model("a:1b", DIGEST, 0), new Model("b:2b", "b:2b", 0));
  }

  @Test
  void llamaCppTellsItsSlotsOnce() throws Exception {
    models("{'id':'m','owned_by':'llamacpp'}").json("/props", "{\"total_slots\":4}");
    ServerState found = look(null);
    assertThat(found).isNotNull();
    assertThat(found.slots()).isEqualTo(4);
    assertThat(found.models().get("m")).isEqualTo(new Model("m", "m", 0));
    assertThat(look(found)).isEqualTo(found);
    assertThat(server.requests())
        .containsExactly("/api/version", "/v1/models", "/props", "/v1/models");
  }

  @Test
  void lmStudioIsNotMistakenForOllama() throws Exception {
    models("{'id':'m','owned_by':'organization_owner'},{'id':'n','owned_by':'organization_owner'}")
        // LM Studio answers 200 to calls that it does not know.
        .json("/api/version", "{\"error\":\"Unexpected endpoint\"}");
    ServerState found = look(null);
    assertThat(found).isNotNull();
    assertThat(found.isOllama()).isFalse();
    assertThat(found.models()).containsOnlyKeys("m", "n");
  }

  @Test
  void vllmAnswersManyRequestsAtOnce() throws Exception {
    models("{'id':'m','owned_by':'vllm'}");
    assertThat(look(null))
        .isNotNull()
        .extracting(ServerState::slots)
        .isEqualTo(ServerClient.BATCH_SLOTS);
  }

  @Test
  void aliasOfLlamaCppNamesTheSameModel() throws Exception {
    models("{'id':'m','owned_by':'llamacpp','aliases':['short','two words']}");
    ServerState found = look(null);
    assertThat(found).isNotNull();
    assertThat(found.models()).containsOnlyKeys("m", "short");
    assertThat(found.find("short")).contains(new Model("m", "m", 0));
  }

  @Test
  void otherProgramIsNoModelServer() throws Exception {
    assertThat(look(null)).isNull();
    server.answer("/v1/models", 200, Map.of("Content-Type", "text/html"), "<html>");
    assertThat(look(null)).isNull();
    server.json("/v1/models", "[".repeat(100_000));
    assertThat(look(null)).isNull();
  }

  @Test
  void serverIsNotReadyWhileItLoadsItsModel() throws Exception {
    models("{'id':'m','owned_by':'llamacpp'}").json("/props", "{\"total_slots\":4}");
    ServerState found = look(null);
    assertThat(found).isNotNull();
    // Older releases of llama.cpp list their models all the time.
    server.answer("/props", 503, Map.of(), "loading");
    assertThatThrownBy(() -> look(null)).isInstanceOf(IOException.class);
    server.json("/props", "{\"total_slots\":4}");
    assertThat(look(null)).isEqualTo(found);
    server.answer("/v1/models", 503, Map.of(), "loading");
    assertThatThrownBy(() -> look(found)).isInstanceOf(IOException.class);
  }

  @Test
  void numberOfModelsIsLimited() throws Exception {
    StringBuilder list = new StringBuilder("{'id':'first'}");
    for (int model = 0; model < 1_000; model++) {
      list.append(",{'id':'m").append(model).append("'}");
    }
    models(list.toString());
    ServerState found = look(null);
    assertThat(found).isNotNull();
    assertThat(found.models()).hasSize(64).containsKey("first");
  }
}
