package io.grapevine.run.api;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;

/** Serves the Python package that fits this peer, as a wheel and as a source archive. */
final class PythonPackage extends HttpServlet {
  /** The source archive. Its address names no version, so scripts can rely on it. */
  static final String SOURCES = "/python.zip";

  /** The wheel. Installers read the name and the version from its file name. */
  static final String WHEEL = "/python/" + PythonArchives.CLIENT + PythonArchives.WHEEL_SUFFIX;

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    byte[] archive =
        request.getServletPath().equals(WHEEL)
            ? PythonArchives.wheel(
                PythonArchives.CLIENT,
                PythonArchives.modules(),
                Map.of("METADATA", PythonArchives.clientMetadata()))
            : PythonArchives.sources();
    response.setContentType("application/zip");
    response.setContentLength(archive.length);
    response.getOutputStream().write(archive);
  }
}
