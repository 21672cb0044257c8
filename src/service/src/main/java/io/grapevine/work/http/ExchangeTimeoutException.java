package io.grapevine.work.http;

import java.io.IOException;
import java.time.Duration;

/** Signals that an HTTP exchange has exceeded its time limit. */
public final class ExchangeTimeoutException extends IOException {
  ExchangeTimeoutException(Duration limit) {
    super("no complete response within " + limit);
  }
}
