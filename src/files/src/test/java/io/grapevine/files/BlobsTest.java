package io.grapevine.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BlobsTest {
  private final Map<Digest, byte[]> stored = new HashMap<>();

  @Test
  void lineInFrontOfALargeBlobAddsOneChunk() throws IOException {
    byte[] shifted = random(8 << 20, 1);
    write(Arrays.copyOfRange(shifted, 20, shifted.length));
    int before = stored.size();

    BlobId id = write(shifted);

    assertThat(before).isGreaterThan(6);
    assertThat(stored).as("one chunk and the index are new").hasSize(before + 2);
    assertThat(Arrays.mismatch(Blobs.read(this::read, id).readAllBytes(), shifted)).isEqualTo(-1);
  }

  @Test
  void idDoesNotDependOnTheSizesOfTheWritesAndHolesHaveNoBlocks() throws IOException {
    Random random = new Random(2);
    byte[] content = random(12 << 20, 2);
    Arrays.fill(content, 1000, 6 << 20, (byte) 0);
    Arrays.fill(content, 7 << 20, (7 << 20) + Chunker.HOLE_MIN, (byte) 0);
    Arrays.fill(content, 10 << 20, content.length, (byte) 0);
    Blobs.Output output = new Blobs.Output(this::store);
    for (int at = 0, count; at < content.length; at += count) {
      count = Math.min(random.nextInt(1 << 20), content.length - at);
      output.write(content, at, count);
    }

    BlobId id = output.finish();

    assertThat(id).isEqualTo(write(content)).isEqualTo(BlobId.parse(id.toString()));
    assertThat(stored.values().stream().mapToInt(block -> block.length).sum())
        .isEqualTo(1000 + (4 << 20) - Chunker.HOLE_MIN + id.indexSize());
    assertThat(Arrays.mismatch(Blobs.read(this::read, id).readAllBytes(), content)).isEqualTo(-1);
  }

  @Test
  void blobWithMorePartsThanAnIndexTakesHasIndexesOfIndexes() throws IOException {
    byte[] piece = new byte[1 + Chunker.HOLE_MIN];
    Blobs.Output output = new Blobs.Output(this::store);
    for (int i = 0; i < 600; i++) {
      piece[0] = (byte) (1 + i % 100);
      output.write(piece);
    }

    BlobId id = output.finish();

    assertThat(Node.blob(id).children(this::read))
        .extracting(Node::kind)
        .containsExactly(Node.Kind.INDEX, Node.Kind.INDEX);
    InputStream in = Blobs.read(this::read, id);
    for (int i = 0; i < 600; i++) {
      assertThat(in.read()).isEqualTo(1 + i % 100);
      in.skipNBytes(Chunker.HOLE_MIN);
    }
    assertThat(in.read()).isEqualTo(-1);
  }

  @Test
  void indexWhosePartsDoNotAddUpOrThatNestsWithoutEndIsRefused() throws IOException {
    BlobId id = write(new byte[] {1});
    BlobId tooLong = index(id, 2);
    for (int level = 0; level < 5; level++) {
      id = index(id, 1);
    }

    for (BlobId forged : new BlobId[] {tooLong, id}) {
      assertThatIOException()
          .isThrownBy(() -> Blobs.read(this::read, forged).read())
          .withMessageContaining("malformed");
    }
  }

  private BlobId index(BlobId part, long size) {
    ByteBuffer index = ByteBuffer.allocate(Blobs.ID_SIZE);
    Blobs.putId(index, part);
    return new BlobId(store(index.array()), size, Blobs.ID_SIZE);
  }

  /** Has no zeros, so that a hole ends where the test says. */
  private static byte[] random(int size, long seed) {
    byte[] bytes = new byte[size];
    new Random(seed).nextBytes(bytes);
    for (int i = 0; i < size; i++) {
      bytes[i] |= 1;
    }
    return bytes;
  }

  private BlobId write(byte[] content) throws IOException {
    return Blobs.write(this::store, new ByteArrayInputStream(content));
  }

  private Digest store(byte[] block) {
    Digest digest = Digest.of(block);
    stored.put(digest, block);
    return digest;
  }

  private byte[] read(Digest digest) {
    return Objects.requireNonNull(stored.get(digest));
  }
}
