package io.grapevine.testing;

import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import java.io.IOException;

/** Stored bytes whose damage is known. */
public final class DamagedSource implements Bytes.Source {
  private DamagedSource() {}

  /** The same content, damaged. */
  public static Content of(Content content) {
    Bytes bytes = Bytes.of(new DamagedSource(), content.size());
    assertThatIOException().isThrownBy(() -> bytes.pieceAt(0));
    return content.from(bytes);
  }

  @Override
  public byte[] read(long position) throws IOException {
    throw new DamagedDataException("a bit has flipped");
  }
}
