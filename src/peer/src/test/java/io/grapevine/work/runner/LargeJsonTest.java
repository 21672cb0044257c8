package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class LargeJsonTest {
  private static final List<String> SCHEMAS =
      Stream.of(
              "true",
              "{'type':'object','required':['a','b']}",
              "{'properties':{'a':{'type':'string'},'b':false},'additionalProperties':false}",
              "{'properties':{'a':{'maxLength':2},'b':{'properties':{'c':{'type':'integer'}}}}}",
              "{'additionalProperties':{'type':'array','minItems':1}}",
              "{'type':['array','string'],'items':{'const':1},'minLength':2}",
              "{'$defs':{'s':{'enum':['abc']}},'properties':{'a':{'$ref':'#/$defs/s'}}}")
          .map(LargeJsonTest::json)
          .toList();

  private static final List<String> VALUES =
      Stream.of(
              "'abc'",
              "7",
              "null",
              "[1,2]",
              "{}",
              "{'a':'abc','b':{'c':1.5}}",
              "{'x':[1],'a':[],'y':{'a':1}}",
              "{'b':{'c':2}}")
          .map(LargeJsonTest::json)
          .toList();

  @Test
  void errorsAreThoseOfTheWholeTree() {
    for (String text : SCHEMAS) {
      JsonSchema schema = JsonSchema.compile(text);
      for (String value : VALUES) {
        Content whole = Content.of(Content.JSON, value.getBytes(UTF_8));
        assertThat(schema.check(whole.from(offHeap(value))))
            .as("%s under %s", value, text)
            .isEqualTo(schema.check(whole));
      }
    }
  }

  @Test
  void textThatIsNotOneValueIsAnError() {
    for (String text : List.of("{", "1 2", " ", "[1,]")) {
      Content content = Content.of(Content.JSON, new byte[0]).from(offHeap(text));
      assertThat(JsonSchema.compile("true").check(content)).as(text).hasSize(1);
    }
  }

  @Test
  void memoryEstimateCountsOnlyValuesThatTheSchemaReads() {
    Bytes text = offHeap(json("{'a':'" + "x".repeat(100_000) + "','b':'y'}"));

    assertThat(weigh(text, "{'properties':{'a':{'type':'string'},'b':{'pattern':'y'}}}"))
        .isBetween(1L, 1_000L);
    assertThat(weigh(text, "{'properties':{'a':{'pattern':'x'}}}")).isGreaterThan(400_000);
    assertThat(LargeJson.weigh(offHeap("[" + "{},".repeat(1_000) + "{}]"))).isGreaterThan(100_000);
  }

  private static long weigh(Bytes text, String schema) {
    return LargeJson.weigh(text, JsonMapper.shared().readTree(json(schema)));
  }

  private static Bytes offHeap(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    return Bytes.of(
        position -> Arrays.copyOfRange(bytes, (int) position, bytes.length), bytes.length);
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }
}
