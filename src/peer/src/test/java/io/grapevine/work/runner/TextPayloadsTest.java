package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Blob;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextPayloadsTest {
  private static final String ORDER =
      """
      {'type':'object','required':['account'],'$defs':{'size':{'enum':[1,2]}},'properties':{
        'account':{'type':'string'},'count':{'type':'integer'},'size':{'$ref':'#/$defs/size'},
        'price':{'anyOf':[{'type':'number'},{'type':'null'}]},'paid':{'default':false},
        'day':{'type':'string','format':'date'},'tags':{'type':'array'},
        'scan':{'type':'string','format':'binary'}}}
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          count | 007                      | 7
          count | 3.0                      | 3
          count | 123456789012345678901234 | 123456789012345678901234
          size  | 2                        | 2
          price | 0.10                     | 0.10
          paid  | TRUE                     | true
          paid  | no                       | false
          day   | 2030-01-31               | '2030-01-31'
          tags  | [1, 2.50]                | [1, 2.50]
          """)
  void cellGetsTheTypeOfItsField(String field, String cell, String value) {
    assertThat(convert(ORDER, "{'account':'007','%s':'%s'}".formatted(field, cell)))
        .isEqualTo("{'account':'007','%s':%s}".formatted(field, value));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
              price | 1,5         | with a decimal point
              price | 1,234.5     | no thousands separator
              count | 1.000       | a whole number
              count | 1.23457E+15 | a whole number
              paid  | wahr        | true or false
              day   | 01/02/2030  | a date such as
              day   | 47514       | a date such as
              tags  | a, b        | a list in JSON
              Count | 1           | is not a field
          other | 1           | is not a field
          scan  | a.png       | must be a file
          """)
  void cellWithoutOneMeaningIsRefusedWithItsCause(String field, String cell, String cause) {
    assertThatThrownBy(() -> convert(ORDER, "{'account':'1','%s':'%s'}".formatted(field, cell)))
        .isInstanceOfSatisfying(
            TextPayloads.MismatchException.class,
            it -> assertThat(it.error().pointer()).isEqualTo("/" + field))
        .hasMessageContaining(cause);
  }

  @Test
  void rowWithoutARequiredFieldIsRefused() {
    assertThatThrownBy(() -> convert(ORDER, "{'count':'1'}")).hasMessageContaining("is required");
  }

  @Test
  void otherColumnsNeedASchemaThatAsksForThem() {
    assertThat(convert("{'type':'object'}", "{'a':'1'}")).isEqualTo("{'a':'1'}");
    assertThat(
            convert(
                "{'type':'object','properties':{'b':{}},'additionalProperties':{'type':'integer'}}",
                "{'a':'1'}"))
        .isEqualTo("{'a':1}");
  }

  @Test
  void lineIsNoFile() {
    assertThatThrownBy(() -> convert("{'format':'binary'}", "'a.txt'"))
        .hasMessageContaining("must be a file");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{'type':'number'} | 1.250",
        "{'anyOf':[{'type':'number'},{'type':'string'}]} | '1.250'"
      })
  void pointThatMayMarkThousandsIsRefusedUnlessItIsDeclaredDecimal(String number, String value) {
    String schema = "{'type':'object','properties':{'account':{},'price':%s}}".formatted(number);
    String row = "{'account':'1.250','price':'1.250'}";

    assertThatThrownBy(() -> convert(schema, row))
        .isInstanceOfSatisfying(
            TextPayloads.MismatchException.class,
            it -> assertThat(it.error().pointer()).isEqualTo("/price"))
        .hasMessageContaining("is 1.250, whose point may mark thousands");
    assertThatThrownBy(() -> convert(number, "'-01.250'")).hasMessageContaining("thousands");
    assertThat(convert(number, "'0.250'")).contains("0.25");
    for (String line : List.of("'1.250'", "' 1.250\u00A0'")) {
      assertThatThrownBy(() -> convert(number, line))
          .hasMessageContaining("is 1.250, whose point may mark thousands");
    }
    assertThat(
            text(
                texts(schema)
                    .convert(Content.of(Content.TEXT + ListTypes.DECIMAL_POINT, json(row)))))
        .isEqualTo("{'account':'1.250','price':%s}".formatted(value));
    assertThat(
            text(
                texts(number)
                    .convert(Content.of(Content.TEXT + ListTypes.DECIMAL_POINT, json("'1.250'")))))
        .isEqualTo(value);
  }

  @Test
  void commandGetsTheTextOfALineAndTheJsonOfARow() {
    String bytes = "{'contentMediaType':'application/octet-stream'}";

    assertThat(convert(bytes, "'Zoë\\\\b'")).isEqualTo("Zoë\\b");
    assertThat(convert(bytes, "{'a':'1'}")).isEqualTo("{'a':'1'}");
  }

  @Test
  void lineIsThePayloadOrFillsItsOnlyRequiredField() {
    assertThat(convert("{}", "'007'")).isEqualTo("'007'");
    assertThat(convert("{'type':'integer'}", "'007'")).isEqualTo("7");
    assertThat(convert(ORDER, "'007'")).isEqualTo("{'account':'007'}");
    assertThat(convert("{'type':'object','properties':{'n':{'type':'integer'}}}", "'007'"))
        .isEqualTo("{'n':7}");
  }

  @Test
  void recursiveSchemaIsFollowedOnce() {
    assertThat(convert("{'anyOf':[{'$ref':'#'},{'type':'integer'}]}", "'7'")).isEqualTo("7");
  }

  @Test
  void textFileFillsAString() {
    Content note = Content.ofFile("a.txt", "text/plain", Blob.of("\uFEFFZoë\n".getBytes(UTF_16LE)));

    assertThat(text(texts("{'type':'string'}").convert(note))).isEqualTo("'Zoë\\n'");
    assertThat(text(texts(ORDER).convert(note))).isEqualTo("{'account':'Zoë\\n'}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {}                                   | text/plain
          {'type':'string','format':'binary'}  | text/plain
          {'type':'string'}                    | application/json
          {'type':'string'}                    | application/octet-stream
          """)
  void fileStaysAFileIfTheHandlerTakesOneOrItHoldsJson(String schema, String mediaType) {
    Content file = Content.ofFile("a", mediaType, Blob.of("\"a\"".getBytes(UTF_8)));

    assertThat(texts(schema).convert(file)).isSameAs(file);
  }

  @Test
  void formKeepsOnlyThoseFilesThatAreNotGivenForAString() {
    Blob bytes = Blob.of("007".getBytes(UTF_8));
    List<FileEntry> files =
        Stream.of("/account", "/scan")
            .map(it -> new FileEntry(it, "a.txt", "text/plain", bytes))
            .toList();
    Content form =
        Content.of(
            Content.FIELDS, Blob.of(json("{'account':null,'scan':null}")), FileList.of(files));

    Content converted = texts(ORDER).convert(form);

    assertThat(text(converted)).isEqualTo("{'account':'007','scan':null}");
    assertThat(converted.files().stream())
        .singleElement()
        .satisfies(it -> assertThat(it.blob().bytes().text()).isEqualTo("007"))
        .extracting(FileEntry::place)
        .isEqualTo("/scan");
  }

  private static String convert(String schema, String text) {
    return text(texts(schema).convert(Content.of(Content.TEXT, json(text))));
  }

  private static TextPayloads texts(String schema) {
    return new TextPayloads(schema.replace('\'', '"'));
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static String text(Content content) {
    return content.bytes().text().replace('"', '\'');
  }
}
