package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.peer.PeerId;
import java.util.function.Consumer;

/** A message that was delivered. */
@SuppressWarnings("ArrayRecordComponent")
public record ReceivedMessage(String topic, PeerId author, byte[] payload) {
  /** Subscribes to a topic and accepts all its messages. */
  public static void subscribe(PubSub pubSub, String topic, Consumer<ReceivedMessage> consumer) {
    pubSub.subscribe(
        topic,
        (author, payload) -> () -> consumer.accept(new ReceivedMessage(topic, author, payload)));
  }
}
