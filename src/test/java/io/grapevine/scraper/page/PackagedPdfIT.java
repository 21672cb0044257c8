package io.grapevine.scraper.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.PackagedJar;
import io.grapevine.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pdfbox.Loader;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.encryption.AccessPermission;
import org.apache.pdfbox.pdmodel.encryption.StandardProtectionPolicy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Many public documents are encrypted with an empty password, to forbid printing or copying. PDFBox
 * decrypts them with the ciphers of the JDK, so the jar needs no part of Bouncy Castle for them.
 */
@Tag("nightly")
class PackagedPdfIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"40, false", "128, false", "128, true", "256, true"})
  void jarReadsAnEncryptedDocument(int keyBits, boolean aes) throws Exception {
    Path text = directory.resolve("text");
    List<String> command =
        Programs.java("-cp", PackagedJar.path().toString(), PdfPrinter.class.getName());
    Process printer =
        new ProcessBuilder(command)
            .redirectInput(encrypted(keyBits, aes).toFile())
            .redirectErrorStream(true)
            .redirectOutput(text.toFile())
            .start();
    try {
      assertThat(printer.waitFor(Duration.ofMinutes(2))).isTrue();
    } finally {
      printer.destroyForcibly();
    }

    assertThat(Files.readString(text)).contains("A short report", "Grapes grow on vines");
  }

  private Path encrypted(int keyBits, boolean aes) throws IOException {
    StandardProtectionPolicy policy =
        new StandardProtectionPolicy("owner", "", new AccessPermission());
    policy.setEncryptionKeyLength(keyBits);
    policy.setPreferAES(aes);
    Path file = directory.resolve("encrypted.pdf");
    try (PDDocument document = Loader.loadPDF(PdfTextTest.page("Grapes grow on vines"))) {
      document.protect(policy);
      document.save(file.toFile());
    }
    return file;
  }
}
