package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.rest.problem.ProblemException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TableReaderTest {
  private static final String ITEMS =
      """
      {"name":"Zoë","account":"007"}
      {"name":"a, b; \\"c\\"\\nd"}
      """;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name,account\nZoë,007\n\"a, b; \"\"c\"\"\nd\",\n",
        "name;account\r\nZoë;007\r\n\"a, b; \"\"c\"\"\nd\";",
        "name\taccount\rZoë\t007\r\"a, b; \"\"c\"\"\nd\"\t\r",
        "\"name\";\"account\"\n\"Zoë\";\"007\"\n\"a, b; \"\"c\"\"\nd\";\"\"\n",
        "\n;;\nname;account;\n;;\nZoë;007;\n\n\"a, b; \"\"c\"\"\nd\";;\n;;\n",
        ",name,account\n,Zoë,007\n,\"a, b; \"\"c\"\"\nd\",\n",
        "sep=;\r\nname;account\r\nZoë;007\r\n\"a, b; \"\"c\"\"\nd\";",
        "name, account \nZoë , 007\n \"a, b; \"\"c\"\"\nd\", \n"
      })
  void tableGivesTheSameItemsHoweverItWasSaved(String table) throws IOException {
    assertThat(read(table)).isEqualTo(ITEMS);
  }

  @Test
  void commaIsTextInATableWithSemicolons() throws IOException {
    assertThat(read("name;price, net\nZoë;1,5"))
        .isEqualTo("{\"name\":\"Zoë\",\"price, net\":\"1,5\"}\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
              Orders/name,count/Ada,1        | Row 2 has a cell in column 2
              Orders//name;count/Ada;1       | Row 3 has a cell in column 2
              Orders;/name;count/Ada;1       | Row 2 has a cell in column 2
              Orders, May/name;count/Ada;1   | Row 2 has no cell for column 2
              name,price/Ada,1,5             | Row 2 has a cell in column 3
              name,price,note/Ada,1,5,       | Row 2 has a cell in column 4
          price/1,5                      | Row 2 has a cell in column 2
              name,count/Ada,1//Printed      | Row 4 has no cell for column 2
              name,name/Ada,Bob              | two columns named 'name'
              name,count/Ada,1/"Bob,2/Eve,3  | Row 3 has a quote
          """)
  void ambiguousTableIsRefusedWithItsRow(String rows, String cause) {
    assertThatThrownBy(() -> read(rows.replace('/', '\n')))
        .isInstanceOf(ProblemException.class)
        .hasMessageContaining(cause);
  }

  private static String read(String table) throws IOException {
    var lines = new ByteArrayOutputStream();
    TableReader.read(table, new ItemWriter(lines, "row"));
    return lines.toString(UTF_8);
  }
}
