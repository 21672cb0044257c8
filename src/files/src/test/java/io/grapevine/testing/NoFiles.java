package io.grapevine.testing;

import io.grapevine.coordination.JobFiles.Fetched;
import io.grapevine.coordination.JobFiles.Listener;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.job.Content;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** An exchange that moves nothing. Fakes override what they do. */
public class NoFiles implements FileExchange {
  @Override
  public BlockStore store() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void shareTree(Object owner, BlobId tree) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long fetch(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException {
    throw new UnsupportedOperationException();
  }

  @Override
  public void allow(Object owner, PeerId reader) {}

  @Override
  public void acceptTicket(BlobId tree, PeerId source, Digest ticket) {}

  @Override
  public void fetchWithTickets(Object owner, BlobId tree, Map<PeerId, Digest> tickets) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void repair(BlobId tree) {}

  @Override
  public void release(Object owner) {}

  @Override
  public Bytes shareContent(Object owner, Content content, PeerId reader, Listener listener)
      throws IOException {
    throw new UnsupportedOperationException();
  }

  @Override
  public Fetched fetchContent(
      Bytes index, long size, PeerId source, boolean isPayload, Listener listener)
      throws IOException, InterruptedException {
    throw new UnsupportedOperationException();
  }
}
