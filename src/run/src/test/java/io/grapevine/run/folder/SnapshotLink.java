package io.grapevine.run.folder;

import io.grapevine.files.TransferProgress;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Path;

/** A client of snapshots whose server runs on a thread of this process. */
public final class SnapshotLink implements Closeable {
  private final Pipe up = Pipe.open();
  private final Pipe down = Pipe.open();
  private final SnapshotClient client;
  private long received;

  public SnapshotLink(SnapshotServer server, Path here, Path spool) throws IOException {
    Thread.ofPlatform().daemon().start(() -> serve(server));
    FilterInputStream counted =
        new FilterInputStream(Channels.newInputStream(down.source())) {
          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = super.read(bytes, offset, length);
            received += count;
            return count;
          }
        };
    client =
        new SnapshotClient(
            counted, Channels.newOutputStream(up.sink()), here, spool, TransferProgress.NONE);
  }

  private void serve(SnapshotServer server) {
    try (Pipe.SourceChannel in = up.source();
        Pipe.SinkChannel out = down.sink()) {
      server.serve(Channels.newInputStream(in), Channels.newOutputStream(out));
    } catch (IOException refused) {
      // The client sees the end of its input.
    }
  }

  public SnapshotClient client() {
    return client;
  }

  /** The bytes that have come from the server. */
  long received() {
    return received;
  }

  @Override
  public void close() throws IOException {
    client.close();
    up.sink().close();
    down.source().close();
  }
}
