package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.web.util.HtmlUtils;
import tools.jackson.databind.json.JsonMapper;

class SafeSchemaTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"$ref":"https://evil.test/a","$id":"b","externalDocs":{"url":"c"},"x-a":1} | {}
          {"$ref":"#anchor"}                                             | {}
          {"$ref":"#/missing"}                                           | {}
          {"type":                                                       | {}
          {"type":{},"description":[],"anyOf":7,"$ref":1}                | {}
          {"$ref":"#/$defs/a","$defs":{"a":{"type":"integer"}}}          | {"type":"integer"}
          {"type":"array","items":{"$ref":"#"},"minItems":999999999}     | {"type":"array","items":{}}
          {"type":"string","pattern":"a{999999999}","format":"<b>"}      | {"type":"string"}
          {"type":"object","default":{"$ref":"a"},"enum":[{"$ref":"a"}]} | {"type":"object"}
          {"properties":{"$ref":{},"__proto__":{}},"required":["$ref"]}  | {"type":"object"}
          {"type":"number","default":1e999,"maximum":"9","minimum":1}    | {"type":"number","minimum":1}
          {"anyOf":[{"type":"integer"},{"type":"null"}],"default":3}     | {"type":"integer","default":3}
          {"enum":["a",null]}                                            | {"type":"string","enum":["a"]}
          {"type":"string","format":"date","default":"2024-01-01"}       | {"type":"string","format":"date"}
          {"type":"string","format":"path","default":"/etc/passwd"}      | {"type":"string","format":"binary"}
          {"description":"<b>"}                                          | {"description":"<p>&#60;b&#62;</p>"}
          """)
  void copyHasOnlyKnownKeywordsWithHarmlessValues(String schema, String copy) {
    assertThat(SafeSchema.of(schema).toString()).isEqualTo(copy);
  }

  @Test
  void schemaWhoseReferencesMultiplyIsLeftOut() {
    var schema = JsonMapper.shared().createObjectNode().put("$ref", "#/0");
    for (int level = 0; level < 10; level++) {
      for (int member = 0; member < 10; member++) {
        schema
            .withObjectProperty("" + level)
            .withObjectProperty("properties")
            .putObject("m" + member)
            .put("$ref", "#/" + (level + 1));
      }
    }

    assertThat(SafeSchema.of(schema.toString())).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<img src=x onerror=alert(1)>",
        "![a](//evil.test)",
        "www.evil.test",
        "a\n\n[b]: javascript:c",
        "*/ class A {} /*",
        "$0 \\ &lt;"
      })
  void descriptionKeepsItsTextButHasNoMarkup(String text) {
    String shown = SafeSchema.plainText(text);

    assertThat(shown).matches("<p>([\\w ()!;]|: |&#\\d+;)*</p>");
    assertThat(HtmlUtils.htmlUnescape(shown)).isEqualTo("<p>" + text.replace("\n\n", " ") + "</p>");
  }
}
