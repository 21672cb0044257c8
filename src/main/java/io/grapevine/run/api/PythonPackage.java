package io.grapevine.run.api;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** Serves the sources of the Python package that fits this peer, as an archive for pip. */
final class PythonPackage extends HttpServlet {
  static final String PATH = "/python.zip";

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    var files = new PathMatchingResourcePatternResolver(PythonPackage.class.getClassLoader());
    response.setContentType("application/zip");
    try (ZipOutputStream zip = new ZipOutputStream(response.getOutputStream())) {
      for (String folder : new String[] {"", "grapevine/"}) {
        for (Resource file : files.getResources("classpath:python/" + folder + "*.*")) {
          zip.putNextEntry(new ZipEntry("python/" + folder + file.getFilename()));
          zip.write(file.getContentAsByteArray());
        }
      }
    }
  }
}
