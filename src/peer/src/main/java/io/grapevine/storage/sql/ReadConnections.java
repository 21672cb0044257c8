package io.grapevine.storage.sql;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * A data source that borrows a read connection for one statement at a time. Within an application's
 * transaction, Spring holds every connection that it has used until the commit, so a few slow
 * transactions could otherwise exhaust the store's reader pool.
 */
final class ReadConnections extends DelegatingDataSource {
  ReadConnections(DataSource pool) {
    super(pool);
  }

  /** Returns a handle that can only prepare statements. */
  @Override
  public Connection getConnection() {
    return proxy(
        Connection.class,
        (handle, method, arguments) ->
            switch (method.getName()) {
              case "prepareStatement" -> prepare((String) arguments[0]);
              case "close" -> null;
              case "toString" -> "store read connection";
              default -> throw new SQLFeatureNotSupportedException(method.getName());
            });
  }

  private PreparedStatement prepare(String sql) throws SQLException {
    Connection connection = super.getConnection();
    try {
      PreparedStatement statement = connection.prepareStatement(sql);
      return proxy(
          PreparedStatement.class,
          (_, method, arguments) -> {
            try (var _ = method.getName().equals("close") ? connection : null) {
              return method.invoke(statement, arguments);
            } catch (InvocationTargetException failed) {
              throw failed.getCause();
            }
          });
    } catch (SQLException | RuntimeException failed) {
      connection.close();
      throw failed;
    }
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            ReadConnections.class.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
