package io.grapevine.scraper.page;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The text of a PDF document. A document of a few kilobytes can make every library for PDF fill the
 * heap or run for hours, so a process of its own reads it, with little memory and for a short time.
 * What it printed until its end is the result. One such process runs at a time.
 *
 * @param title the title, or empty if there is none
 * @param language the BCP 47 language tag, or empty
 * @param truncated whether some pages are missing, or all since the document is damaged or needs a
 *     password
 */
record PdfText(String title, String language, String text, boolean truncated) {
  private static final Duration MAX_TIME = Duration.ofSeconds(10);
  private static final int HEADER_SIZE = 1_024;
  private static final int BYTES_PER_CHARACTER = 3;
  private static final ReentrantLock ONE = new ReentrantLock(true);

  private static final List<String> OPTIONS =
      List.of(
          "-Xmx96m",
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:-UsePerfData",
          "-Djava.awt.headless=true",
          "-Dorg.apache.commons.logging.LogFactory=org.apache.commons.logging.impl.LogFactoryImpl",
          "-Dorg.apache.commons.logging.Log=org.apache.commons.logging.impl.NoOpLog");

  /** Whether a body is PDF; the format allows a few other bytes before its mark. */
  static boolean isPdf(byte[] body, MediaType type) {
    String start = new String(body, 0, Math.min(body.length, HEADER_SIZE), ISO_8859_1);
    return start.stripLeading().startsWith("%PDF-")
        || (type.essence().equals("application/pdf") && start.contains("%PDF-"));
  }

  /**
   * Reads a document.
   *
   * @param maxLength the maximum length of the text; the process ends when it has printed more
   */
  static PdfText read(byte[] document, int maxLength) throws InterruptedException {
    ONE.lockInterruptibly();
    try {
      Process process = start();
      try {
        Body printed = exchange(process, document, BYTES_PER_CHARACTER * maxLength);
        boolean isComplete =
            !printed.truncated()
                && process.waitFor(1, TimeUnit.SECONDS)
                && process.exitValue() == 0;
        String[] parts = new String(printed.bytes(), UTF_8).split("\n", 3);
        return parts.length < 3
            ? new PdfText("", "", "", true)
            : new PdfText(parts[0], parts[1], parts[2].strip(), !isComplete);
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException noProcess) {
      return new PdfText("", "", "", true);
    } finally {
      ONE.unlock();
    }
  }

  private static Process start() throws IOException {
    List<String> command = new ArrayList<>(OPTIONS);
    command.addFirst(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(mainClassArguments());
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    // It needs no secrets, and no options that are meant for this process.
    builder.environment().clear();
    // Without a locale, Java on Linux cannot start from a path with letters beyond ASCII.
    builder.environment().put("LC_ALL", "C.UTF-8");
    return builder.start();
  }

  /** In Spring Boot's executable jar our classes are in nested jars, which need its launcher. */
  private static List<String> mainClassArguments() {
    String printer = PdfPrinter.class.getName();
    boolean isOnClassPath =
        ClassLoader.getSystemResource(printer.replace('.', '/') + ".class") != null;
    return isOnClassPath
        ? List.of(printer)
        : List.of(
            "-Dloader.main=" + printer,
            "org.springframework.boot.loader.launch.PropertiesLauncher");
  }

  /** Passes the document in and reads the text; reading a pipe cannot be interrupted. */
  private static Body exchange(Process process, byte[] document, int maxSize)
      throws IOException, InterruptedException {
    FutureTask<Body> exchange =
        new FutureTask<>(
            () -> {
              try (OutputStream in = process.getOutputStream()) {
                in.write(document);
              }
              return Body.read(process.getInputStream(), maxSize);
            });
    Thread.ofPlatform().daemon().name("grapevine-pdf").start(exchange);
    try {
      try {
        return exchange.get(MAX_TIME.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException late) {
        process.destroyForcibly();
        Body printed = exchange.get();
        return new Body(printed.bytes(), true);
      }
    } catch (ExecutionException failed) {
      throw new IOException(failed);
    }
  }
}
