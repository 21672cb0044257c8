package io.grapevine.storage.sql;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test if any thread of this JVM has bound an unknown SQL parameter or left one unbound,
 * even if the exception was caught. JUnit applies this extension to all tests. A test that does so
 * on purpose names the parameter {@code deliberate}.
 */
public final class SqlParameterCheck implements AfterEachCallback, AfterAllCallback {
  private static final AtomicReference<@Nullable RuntimeException> FIRST = new AtomicReference<>();

  static {
    Sql.misuseListener =
        failure -> {
          if (!String.valueOf(failure.getMessage()).contains(":deliberate")) {
            FIRST.compareAndSet(null, failure);
          }
        };
  }

  @Override
  public void afterEach(ExtensionContext context) {
    RuntimeException failure = FIRST.getAndSet(null);
    if (failure != null) {
      throw new AssertionError("An SQL parameter has the wrong name", failure);
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    afterEach(context);
  }
}
