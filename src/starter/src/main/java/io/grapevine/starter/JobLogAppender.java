package io.grapevine.starter;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AsyncAppenderBase;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.AppenderAttachable;
import ch.qos.logback.core.spi.FilterReply;
import io.grapevine.work.runner.CurrentJob;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Adds each line that is logged on the thread of a handler to the log of its job. It uses the
 * encoder and the filters of the application's own log, so what is masked there is masked here.
 * Without such a log it copies nothing.
 */
final class JobLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final String NAME = "GRAPEVINE_JOB";
  private static final Pattern COLOUR = Pattern.compile("\\e\\[[0-9;]*m");

  /** The appender has no state, so one serves all contexts of a process. */
  static synchronized void install() {
    if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
        && root.getAppender(NAME) == null) {
      JobLogAppender appender = new JobLogAppender();
      appender.setName(NAME);
      appender.setContext(root.getLoggerContext());
      appender.start();
      root.addAppender(appender);
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    // The failure of a handler is stored with its attempt already.
    CurrentJob.get()
        .filter(_ -> !event.getLoggerName().equals(MethodHandler.class.getName()))
        .ifPresent(job -> job.context().log(format(event)));
  }

  private String format(ILoggingEvent event) {
    OutputStreamAppender<ILoggingEvent> own =
        firstWithEncoder(((LoggerContext) getContext()).getLogger(Logger.ROOT_LOGGER_NAME), event);
    if (own == null || own.getFilterChainDecision(event) == FilterReply.DENY) {
      return "";
    }
    Charset charset =
        own.getEncoder() instanceof LayoutWrappingEncoder<?> layout && layout.getCharset() != null
            ? layout.getCharset()
            : StandardCharsets.UTF_8;
    return COLOUR.matcher(new String(own.getEncoder().encode(event), charset)).replaceAll("");
  }

  private static @Nullable OutputStreamAppender<ILoggingEvent> firstWithEncoder(
      AppenderAttachable<ILoggingEvent> parent, ILoggingEvent event) {
    for (var appenders = parent.iteratorForAppenders(); appenders.hasNext(); ) {
      var found =
          switch (appenders.next()) {
            case OutputStreamAppender<ILoggingEvent> it when it.isStarted() -> it;
            case AsyncAppenderBase<ILoggingEvent> it
                when it.getFilterChainDecision(event) != FilterReply.DENY ->
                firstWithEncoder(it, event);
            default -> null;
          };
      if (found != null) {
        return found;
      }
    }
    return null;
  }
}
