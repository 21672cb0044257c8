package io.grapevine.rest.server;

import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.apache.coyote.BadRequestException;
import org.springframework.boot.webmvc.error.ErrorController;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Handles the servlet container's error dispatches, for errors in filters and for requests that
 * never reached a handler. Replaces Spring Boot's error controller and its HTML page.
 */
@RestController
final class ProblemErrorController implements ErrorController {

  @RequestMapping("${spring.web.error.path:/error}")
  @Requires(
      AccessLevel.ADMIN) // This applies to direct calls. The container's dispatches pass no filter.
  void error(HttpServletRequest request, HttpServletResponse response) throws IOException {
    int status =
        request.getAttribute(RequestDispatcher.ERROR_STATUS_CODE) instanceof Integer code
            ? code
            : 404;
    if (request.getAttribute(RequestDispatcher.ERROR_EXCEPTION) instanceof Throwable cause
        && NestedExceptionUtils.getMostSpecificCause(cause) instanceof BadRequestException) {
      // Tomcat reports malformed chunked encoding as a 500, although it is the client's error.
      status = 400;
    }
    ProblemWriter.write(response, status);
  }
}
