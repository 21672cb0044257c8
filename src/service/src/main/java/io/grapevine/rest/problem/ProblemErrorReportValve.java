package io.grapevine.rest.problem;

import jakarta.servlet.ServletContext;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ErrorReportValve;
import org.apache.juli.logging.Log;
import org.apache.juli.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ProblemDetail;

/**
 * Answers requests that Tomcat refuses before any servlet, such as those with illegal characters in
 * their target. Tomcat creates it by its name, so it is public and has no arguments.
 */
public final class ProblemErrorReportValve extends ErrorReportValve {
  private static final Log log = LogFactory.getLog(ProblemErrorReportValve.class);

  /** The host's only web application. A rejected request may not have been mapped to it yet. */
  private Optional<ServletContext> application() {
    return Arrays.stream(getContainer().findChildren())
        .filter(Context.class::isInstance)
        .map(child -> ((Context) child).getServletContext())
        .findFirst();
  }

  @Override
  protected void report(Request request, Response response, @Nullable Throwable cause) {
    int status = response.getStatus();
    if (status < 400 || response.getContentWritten() > 0 || !response.setErrorReported()) {
      return;
    }
    try {
      ProblemDetail problem = Problems.ofStatus(status);
      Optional<ServletContext> application = application();
      ProblemWriter.write(
          application.flatMap(context -> CompatibleApis.of(request, context)).orElse(null),
          response,
          Problems.below(problem, application.map(ServletContext::getContextPath).orElse("")));
      response.finishResponse();
    } catch (IOException gone) {
      log.debug("the client left before its error was sent", gone);
    }
  }
}
