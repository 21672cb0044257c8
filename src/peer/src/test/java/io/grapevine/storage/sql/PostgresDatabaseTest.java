package io.grapevine.storage.sql;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PostgresDatabaseTest extends DatabaseContract {
  @Override
  String url() {
    return TestPostgres.freshUrl();
  }

  @Test
  void migrationOfALargeStoreMayLastLong() throws SQLException {
    String url = url();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          CREATE SCHEMA other;
          CREATE FUNCTION other.check_limits() RETURNS event_trigger LANGUAGE plpgsql AS $$
          BEGIN
            IF current_setting('statement_timeout') <> '0'
                OR current_setting('idle_in_transaction_session_timeout') <> '0' THEN
              RAISE EXCEPTION 'the server would end a long migration';
            END IF;
          END $$;
          CREATE EVENT TRIGGER check_limits ON ddl_command_end
              EXECUTE FUNCTION other.check_limits()
          """);
    }

    Database.open(DatabaseConfig.of(url)).close();
  }
}
