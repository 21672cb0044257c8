package io.grapevine.llm.worker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

public class OllamaRequestTest {
  /** Reads JSON with single quotes. */
  public static JsonNode json(String text) {
    return JsonMapper.shared().readTree(text.replace('\'', '"'));
  }

  public static ModelRequest request(String url, String body) {
    return ModelRequest.of(json("{'url':'%s','body':%s}".formatted(url, body)));
  }

  private static JsonNode translated(String url, String body, String target) {
    ModelRequest translated = OllamaRequest.toOpenAi(request(url, body));
    assertThat(translated.url()).isEqualTo(target);
    return translated.body();
  }

  @Test
  void chatKeepsItsMessagesAndOptions() {
    assertThat(
            translated(
                "/api/chat",
                """
                {'model':'m','stream':false,'keep_alive':'5m','think':false,
                 'messages':[{'role':'system','content':'Be brief.'},{'role':'user','content':'Hi'}],
                 'options':{'temperature':0.5,'top_p':0.9,'num_predict':7,'stop':['x'],'seed':3,
                   'num_ctx':4096}}
                """,
                "/v1/chat/completions"))
        .isEqualTo(
            json(
                """
                {'temperature':0.5,'top_p':0.9,'max_tokens':7,'stop':['x'],'seed':3,
                 'chat_template_kwargs':{'enable_thinking':false},'stream':false,
                 'messages':[{'role':'system','content':'Be brief.'},{'role':'user','content':'Hi'}]}
                """));
  }

  @Test
  void streamIsTheDefaultAndAsksForCounts() {
    assertThat(
            translated(
                "/api/chat",
                "{'model':'m','messages':[],'options':{'num_predict':-1}}",
                "/v1/chat/completions"))
        .isEqualTo(json("{'stream':true,'stream_options':{'include_usage':true},'messages':[]}"));
  }

  @Test
  void toolCallsAndTheirResultsAreLinked() {
    JsonNode messages =
        translated(
                "/api/chat",
                """
                {'model':'m','tools':[{'type':'function'}],'messages':[
                 {'role':'assistant','content':'','tool_calls':[
                   {'function':{'name':'a','arguments':{'x':1}}},
                   {'id':'own','function':{'name':'b','arguments':{}}}]},
                 {'role':'tool','tool_name':'a','content':'1'},
                 {'role':'tool','tool_name':'b','content':'2'}]}
                """,
                "/v1/chat/completions")
            .path("messages");
    assertThat(messages.path(0).path("tool_calls"))
        .isEqualTo(
            json(
                """
                [{'id':'call_0','type':'function','function':{'name':'a','arguments':'{\\'x\\':1}'}},
                 {'id':'own','type':'function','function':{'name':'b','arguments':'{}'}}]
                """));
    assertThat(messages.path(1).path("tool_call_id").asString()).isEqualTo("call_0");
    assertThat(messages.path(2).path("tool_call_id").asString()).isEqualTo("own");
  }

  @ParameterizedTest
  @CsvSource({"iVBORw0K,png", "/9j/4AAQ,jpeg", "R0lGODlh,gif", "UklGRg,webp"})
  void imageHasTheMediaTypeOfItsFirstBytes(String data, String type) {
    assertThat(
            translated(
                    "/api/generate",
                    "{'model':'m','prompt':'What?','images':['%s']}".formatted(data),
                    "/v1/chat/completions")
                .path("messages"))
        .isEqualTo(
            json(
                """
                [{'role':'user','content':[{'type':'text','text':'What?'},
                  {'type':'image_url','image_url':{'url':'data:image/%s;base64,%s'}}]}]
                """
                    .formatted(type, data)));
  }

  @Test
  void formatIsASchema() {
    String body = "{'model':'m','prompt':'x','format':%s}";
    String schema = "/response_format/json_schema/schema";
    String chat = "/v1/chat/completions";
    assertThat(translated("/api/generate", body.formatted("'json'"), chat).at(schema))
        .isEqualTo(json("{'type':'object','additionalProperties':true}"));
    assertThat(translated("/api/generate", body.formatted("{'type':'array'}"), chat).at(schema))
        .isEqualTo(json("{'type':'array'}"));
    assertThat(translated("/api/generate", body.formatted("''"), chat).has("response_format"))
        .isFalse();
  }

  @Test
  void rawPromptIsACompletion() {
    assertThat(
            translated(
                "/api/generate",
                "{'model':'m','prompt':'a(','suffix':')','stream':false}",
                "/v1/completions"))
        .isEqualTo(json("{'stream':false,'prompt':'a(','suffix':')'}"));
  }

  @Test
  void embeddingsHaveAnInput() {
    assertThat(translated("/api/embed", "{'model':'m','input':['a','b']}", "/v1/embeddings"))
        .isEqualTo(json("{'input':['a','b']}"));
    assertThat(translated("/api/embeddings", "{'model':'m','prompt':'a'}", "/v1/embeddings"))
        .isEqualTo(json("{'input':'a'}"));
  }
}
