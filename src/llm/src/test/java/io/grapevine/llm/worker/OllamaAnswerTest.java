package io.grapevine.llm.worker;

import static io.grapevine.llm.worker.OllamaRequestTest.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class OllamaAnswerTest {
  private final OllamaAnswer chat = answer("/api/chat");

  private static OllamaAnswer answer(String url) {
    try {
      return new OllamaAnswer(
          OllamaRequestTest.request(url, "{'model':'m','messages':[1],'prompt':'x'}"));
    } catch (WorkFailedException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private static List<JsonNode> lines(byte[] text) {
    return new String(text, UTF_8).lines().map(OllamaRequestTest::json).toList();
  }

  private static byte[] next(OllamaAnswer answer, String event) throws IOException {
    return answer.next(event.replace('\'', '"'));
  }

  @Test
  void wholeChatHasItsMessageAndCounts() throws IOException {
    JsonNode answer =
        chat.whole(
            json(
                """
                {'choices':[{'finish_reason':'stop','message':{'role':'assistant','content':'Hi',
                  'reasoning_content':'Hm'}}],
                 'usage':{'prompt_tokens':5,'completion_tokens':2},
                 'timings':{'prompt_ms':1.5,'predicted_ms':3}}
                """));
    assertThat(answer.path("message"))
        .isEqualTo(json("{'role':'assistant','content':'Hi','thinking':'Hm'}"));
    assertThat(answer.path("done").asBoolean()).isTrue();
    assertThat(answer.path("done_reason").asString()).isEqualTo("stop");
    assertThat(answer.path("model").asString()).isEqualTo("m");
    assertThat(answer.path("created_at").asString()).endsWith("Z");
    assertThat(answer.path("prompt_eval_count").asInt()).isEqualTo(5);
    assertThat(answer.path("prompt_eval_duration").asInt()).isEqualTo(1_500_000);
    assertThat(answer.path("eval_count").asInt()).isEqualTo(2);
    assertThat(answer.path("eval_duration").asInt()).isEqualTo(3_000_000);
  }

  @Test
  void streamedChatHasALinePerEventAndALastOne() throws IOException {
    assertThat(next(chat, "{'choices':[{'delta':{'role':'assistant','content':null}}]}")).isEmpty();
    assertThat(lines(next(chat, "{'choices':[{'delta':{'content':'Hi'}}]}")))
        .singleElement()
        .satisfies(
            line -> {
              assertThat(line.path("message"))
                  .isEqualTo(json("{'role':'assistant','content':'Hi'}"));
              assertThat(line.path("done").asBoolean()).isFalse();
            });
    assertThat(next(chat, "{'choices':[{'delta':{},'finish_reason':'length'}]}")).isEmpty();
    assertThat(next(chat, "{'choices':[],'usage':{'completion_tokens':9}}")).isEmpty();
    assertThat(next(chat, "[DONE]")).isEmpty();
    assertThat(lines(chat.end()))
        .singleElement()
        .satisfies(
            line -> {
              assertThat(line.path("done").asBoolean()).isTrue();
              assertThat(line.path("done_reason").asString()).isEqualTo("length");
              assertThat(line.path("eval_count").asInt()).isEqualTo(9);
            });
  }

  @Test
  void streamedToolCallIsPutTogether() throws IOException {
    String piece = "{'choices':[{'delta':{'tool_calls':[{'index':0,%s}]}}]}";
    assertThat(next(chat, piece.formatted("'id':'c','function':{'name':'f','arguments':''}")))
        .isEmpty();
    next(chat, piece.formatted("'function':{'arguments':'{\\'x'}"));
    next(chat, piece.formatted("'function':{'arguments':'\\':1}'}"));
    next(chat, "{'choices':[{'delta':{},'finish_reason':'tool_calls'}]}");
    List<JsonNode> lines = lines(chat.end());
    assertThat(lines).hasSize(2);
    assertThat(lines.getFirst().at("/message/tool_calls"))
        .isEqualTo(json("[{'id':'c','function':{'name':'f','arguments':{'x':1}}}]"));
    assertThat(lines.getLast().path("done_reason").asString()).isEqualTo("stop");
  }

  @Test
  void toolCallsHaveALimit() {
    String long1 = "x".repeat(OllamaAnswer.MAX_CALLS_LENGTH / 2);
    String event =
        "{'choices':[{'delta':{'tool_calls':[{'index':0,'function':{'arguments':'%s'}}]}}]}"
            .formatted(long1);
    assertThatThrownBy(
            () -> {
              for (int piece = 0; piece < 3; piece++) {
                next(chat, event);
              }
            })
        .isInstanceOf(IOException.class)
        .hasMessageContaining("too many tool calls");
  }

  @Test
  void incompleteStreamIsAFailure() throws IOException {
    next(chat, "{'choices':[{'delta':{'content':'Hi'}}]}");
    assertThatThrownBy(chat::end)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("incomplete");
  }

  @ParameterizedTest
  @CsvSource({"{'error':{'message':'boom'}}", "{'error':'boom'}"})
  void errorIsALine(String event) throws IOException {
    assertThat(lines(next(chat, event))).containsExactly(json("{'error':'boom'}"));
  }

  @Test
  void generatedTextIsTheResponse() throws IOException {
    assertThat(
            answer("/api/generate")
                .whole(json("{'choices':[{'message':{'content':'Hi'}}]}"))
                .path("response")
                .asString())
        .isEqualTo("Hi");
    assertThat(
            lines(next(answer("/api/generate"), "{'choices':[{'text':'Hi'}]}"))
                .getFirst()
                .path("response")
                .asString())
        .isEqualTo("Hi");
  }

  @Test
  void embeddingsAreLists() throws IOException {
    JsonNode answer = json("{'data':[{'embedding':[1,2]},{'embedding':[3]}],'usage':{}}");
    assertThat(answer("/api/embed").whole(answer).path("embeddings"))
        .isEqualTo(json("[[1,2],[3]]"));
    assertThat(answer("/api/embeddings").whole(answer)).isEqualTo(json("{'embedding':[1,2]}"));
  }

  @Test
  void emptyRequestLoadsTheModel() {
    OllamaAnswer load = new OllamaAnswer(OllamaRequestTest.request("/api/chat", "{'model':'m'}"));
    assertThat(load.known().orElseThrow().path("done_reason").asString()).isEqualTo("load");
    assertThat(chat.known()).isEmpty();
    assertThat(answer("/api/embed").known()).isEmpty();
  }
}
