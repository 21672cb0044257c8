package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class SqlTest {
  private final SqlParser parser = new SqlParser(Dialect.POSTGRESQL, "mine");
  private final Sql sum = parser.parse("SELECT :a + :deliberate + :a");

  @Test
  void unknownNameIsRefused() {
    assertThatThrownBy(() -> sum.with("deliberately", 1))
        .hasMessageContaining("no parameter :deliberately");
  }

  @Test
  void missingValueIsNotTakenFromAnEarlierUse() {
    var _ = sum.with("deliberate", 2);

    assertThatThrownBy(sum.with("a", 1)::values).hasMessageContaining(":deliberate has no value");
  }

  @Test
  void repeatedNameGetsItsValueEverywhere() {
    assertThat(sum.with("deliberate", null).with("a", 1).values()).containsExactly(1, null, 1);
  }

  @Test
  void colonInALiteralIsNoParameter() {
    assertThat(parser.parse("SELECT ':a', :b").text()).isEqualTo("SELECT ':a', ?");
  }

  @Test
  void placeholdersNest() {
    assertThat(parser.parse("${in SELECT id FROM ${schema}.jobs WHERE id ${anyOf :ids}}").text())
        .isEqualTo(
            "= ANY (ARRAY(SELECT id FROM \"mine\".jobs WHERE id = ANY (CAST(? AS BYTEA[]))))");
  }

  @Test
  void conditionsMayUseTheSameName() {
    WhereClause where = new WhereClause().and("n > :n", "n", 1).and("n < :n", "n", 9);

    assertThat(where.bind(parser.parse("SELECT n" + where)).values()).containsExactly(1, 9);
  }
}
