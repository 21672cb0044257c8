package io.grapevine.run.channel;

import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;

/** Port: opens channels to the attempts of this requester. Safe for use by many threads. */
public interface JobChannels {
  /**
   * Opens a channel, and waits until the attempt has accepted it.
   *
   * @param name matches {@link JobChannel#NAME}
   * @throws ChannelException if the worker refuses
   * @throws IOException if the worker cannot be reached, or does not answer within 30 seconds
   */
  JobChannel open(PeerId worker, AttemptId attempt, String name) throws IOException;

  /** The worker's side, which the network calls. */
  interface Server {
    /**
     * Serves a channel, and returns when its handler has returned.
     *
     * @param requester the remote peer, as authenticated by the connection's handshake
     * @throws ChannelException to refuse or end the channel with a message
     */
    void serve(PeerId requester, AttemptId attempt, JobChannel channel) throws IOException;
  }
}
