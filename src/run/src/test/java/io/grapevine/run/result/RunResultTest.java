package io.grapevine.run.result;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.files.Tree;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class RunResultTest {
  private static final JsonMapper JSON = JsonMapper.shared();

  @Test
  void resultIsWrittenAsItWasRead() throws IOException {
    JsonNode json =
        json(
            """
            {'exitCode':3,'seconds':1.5,'startedAt':'2026-01-01T00:00:00.000000001Z',
             'endedAt':'2026-01-01T00:00:02Z','machine':'box','peerId':'id','bytesFetched':7,
             'outOfMemory':true,'timedOut':true,'cold':true,'gitChanged':true,'lastLine':'last',
             'caches':[{'path':'build','bytes':9}],'unmatched':['*.csv'],
             'remarks':{'LINK_STAYS':['a','b']},'console':[{'stream':'stdout','text':'out'}],
             'outputs':'%s'}
            """
                .formatted(Tree.EMPTY.id()));

    assertThat(JSON.readTree(JSON.writeValueAsString(RunResult.of(json)))).isEqualTo(json);
  }

  @Test
  void membersMayBeMissingNullOrUnknown() throws IOException {
    RunResult result = RunResult.of(json("{'exitCode':0,'caches':null,'console':null,'later':1}"));

    assertThat(result.caches()).isEmpty();
    assertThat(result.remarks().byKind()).isEmpty();
    assertThat(result.inlineOutput().isEmpty()).isTrue();
  }

  @Test
  void hostileValuesAreMadeHarmless() throws IOException {
    RunResult result =
        RunResult.of(
            json(
                """
                {'exitCode':256,'startedAt':'+999999-01-01T00:00:00Z',
                 'caches':[{'path':'\\u001b[2J','bytes':-1}],'remarks':{'LINK_STAYS':['\\u001b[2J']}}
                """));

    assertThat(result.exitCode()).isEqualTo(125);
    assertThat(result.changes(Tree.EMPTY, Tree.EMPTY.blocks()).startedNanos()).isZero();
    assertThat(result.caches().getFirst().bytes()).isZero();
    assertThat(result.caches() + " " + result.remarks().byKind()).doesNotContain("\33");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[]",
        "{}",
        "{'exitCode':null}",
        "{'exitCode':'evil'}",
        "{'exitCode':0,'outputs':'../evil'}",
        "{'exitCode':0,'startedAt':'evil'}",
        "{'exitCode':0,'caches':[null]}",
        "{'exitCode':0,'caches':[{}]}",
        "{'exitCode':0,'unmatched':[null]}",
        "{'exitCode':0,'remarks':{'LINK_STAYS':null}}",
        "{'exitCode':0,'remarks':{'LINK_STAYS':[null]}}"
      })
  void malformedResultIsRefusedWithoutAQuote(String text) {
    assertThatIOException()
        .isThrownBy(() -> RunResult.of(json(text)))
        .withMessageNotContaining("evil");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'paths':['../here']}", "{'paths':['/etc']}", "{}", "null"})
  void requestForInterimFilesMustNamePathsInTheWorkspace(String text) throws IOException {
    ByteArrayOutputStream channel = new ByteArrayOutputStream();
    LengthPrefixed.send(channel, JSON.writeValueAsBytes(json(text)));

    assertThatIOException()
        .isThrownBy(
            () -> InterimResult.Request.read(new ByteArrayInputStream(channel.toByteArray())));
  }

  private static JsonNode json(String text) {
    return JSON.readTree(text.replace('\'', '"'));
  }
}
