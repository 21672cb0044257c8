package io.grapevine.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Decodes the text that users have saved: request bodies, form fields, keys and secrets. It uses
 * the reader with which Spring reads YAML settings, so all of them accept the same files. That is
 * UTF-8, or UTF-16 with a byte order mark. The mark is not part of the text.
 */
public final class UserText {
  private static final Pattern CHARSET = Pattern.compile("(?i);\\s*charset=\"?([^\";\\s]+)");

  /** Thrown if bytes are in another encoding. The message is a clause that users can act on. */
  public static final class NotTextException extends IOException {
    NotTextException() {
      this("the text is not UTF-8; save it with that encoding");
    }

    NotTextException(String clause) {
      super(clause);
    }

    /** Omits the class name, because messages about files quote the exception. */
    @Override
    @SuppressWarnings("OverrideThrowableToString")
    public String toString() {
      return String.valueOf(getMessage());
    }
  }

  private UserText() {}

  public static String of(byte[] saved) throws IOException {
    StringWriter text = new StringWriter(saved.length);
    decode(new ByteArrayInputStream(saved), text);
    return text.toString();
  }

  /**
   * Decodes a table, a list or a form's field, whose media type may declare a charset. A NUL is
   * refused, because it shows that the bytes are UTF-16 without a mark, or no text at all.
   */
  public static String of(byte[] saved, @Nullable String mediaType) throws IOException {
    Matcher declared = CHARSET.matcher(String.valueOf(mediaType));
    String text;
    try {
      Charset charset = declared.find() ? Charset.forName(declared.group(1)) : UTF_8;
      text = of(charset.equals(UTF_8) ? saved : toUtf8(saved, charset));
    } catch (CharacterCodingException | IllegalArgumentException _) {
      throw new NotTextException();
    }
    if (text.indexOf(0) >= 0) {
      throw new NotTextException(
          "the text has a NUL character, or is not UTF-8; save it as UTF-8 without one");
    }
    return text;
  }

  private static byte[] toUtf8(byte[] saved, Charset charset) throws CharacterCodingException {
    return charset.newDecoder().decode(ByteBuffer.wrap(saved)).toString().getBytes(UTF_8);
  }

  public static String read(Path file) throws IOException {
    return of(Files.readAllBytes(file));
  }

  /** Copies a text of any size as plain UTF-8. Neither stream is closed. */
  public static void copy(InputStream saved, OutputStream target) throws IOException {
    Writer text = new OutputStreamWriter(target, UTF_8);
    decode(saved, text);
    text.flush();
  }

  private static void decode(InputStream saved, Writer text) throws IOException {
    try {
      Reader reader = new UnicodeReader(saved);
      reader.transferTo(text);
    } catch (CharacterCodingException _) {
      throw new NotTextException();
    }
  }
}
