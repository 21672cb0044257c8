package io.grapevine.scraper.page;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.fontbox.FontBoxFont;
import org.apache.fontbox.ttf.TTFParser;
import org.apache.fontbox.ttf.TrueTypeFont;
import org.apache.pdfbox.Loader;
import org.apache.pdfbox.io.RandomAccessReadBuffer;
import org.apache.pdfbox.pdmodel.PDDocument;
import org.apache.pdfbox.pdmodel.PDPage;
import org.apache.pdfbox.pdmodel.font.CIDFontMapping;
import org.apache.pdfbox.pdmodel.font.FontMapper;
import org.apache.pdfbox.pdmodel.font.FontMappers;
import org.apache.pdfbox.pdmodel.font.FontMapping;
import org.apache.pdfbox.pdmodel.font.PDCIDSystemInfo;
import org.apache.pdfbox.pdmodel.font.PDFontDescriptor;
import org.apache.pdfbox.text.PDFTextStripper;
import org.jspecify.annotations.Nullable;

/**
 * The program of the process that {@link PdfText} starts. It reads a PDF document from its input
 * and prints the title, the language and the text, page by page.
 */
final class PdfPrinter extends PDFTextStripper {
  private final Writer out;

  private PdfPrinter(Writer out) {
    this.out = out;
  }

  @SuppressWarnings("SystemOut") // It is the result.
  static void main() throws IOException {
    PrintStream result = System.out;
    System.setOut(System.err);
    sacrifice();
    FontMappers.set(new SingleFont());
    try (PDDocument document = Loader.loadPDF(System.in.readAllBytes());
        Writer out = new OutputStreamWriter(result, StandardCharsets.UTF_8)) {
      out.write(line(document.getDocumentInformation().getTitle()));
      out.write(line(document.getDocumentCatalog().getLanguage()));
      out.flush();
      new PdfPrinter(out).writeText(document, out);
    }
  }

  private static String line(@Nullable String text) {
    return (text == null ? "" : text.replaceAll("\\s+", " ").strip()) + "\n";
  }

  /** If memory is short, Linux ends this process and not the one that started it. */
  private static void sacrifice() {
    try {
      Files.writeString(Path.of("/proc/self/oom_score_adj"), "1000");
    } catch (IOException elsewhere) {
      // Other systems have no such file.
    }
  }

  @Override
  protected void endPage(PDPage page) throws IOException {
    out.flush();
  }

  /**
   * Stands in for all fonts that are not in the document, so that the system's are not searched.
   */
  private static final class SingleFont implements FontMapper {
    private final TrueTypeFont font;

    SingleFont() throws IOException {
      try (InputStream resource =
          Loader.class.getResourceAsStream("resources/ttf/LiberationSans-Regular.ttf")) {
        font = new TTFParser().parse(RandomAccessReadBuffer.createBufferFromStream(resource));
      }
    }

    @Override
    public FontMapping<TrueTypeFont> getTrueTypeFont(String name, PDFontDescriptor descriptor) {
      return new FontMapping<>(font, true);
    }

    @Override
    public FontMapping<FontBoxFont> getFontBoxFont(String name, PDFontDescriptor descriptor) {
      return new FontMapping<>(font, true);
    }

    @Override
    public CIDFontMapping getCIDFont(
        String name, PDFontDescriptor descriptor, PDCIDSystemInfo characters) {
      return new CIDFontMapping(null, font, true);
    }
  }
}
