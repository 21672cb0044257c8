package io.grapevine.libp2p.gossip;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * One RPC, the only kind of frame on a pubsub stream.
 *
 * @param subscriptions the topics that the sender joins or leaves
 * @param messages the messages that the sender publishes or forwards
 * @param ihaves the ids of messages that the sender offers
 * @param iwants the ids of messages that the sender requests
 * @param grafts the topics to whose mesh the sender has added the receiver
 * @param prunes the topics from whose mesh the sender has removed the receiver
 * @param idontwants the ids of messages that the sender already has
 */
public record Rpc(
    List<Subscription> subscriptions,
    List<DecodedMessage> messages,
    List<Ihave> ihaves,
    List<MessageId> iwants,
    List<String> grafts,
    List<Prune> prunes,
    List<MessageId> idontwants) {

  public Rpc {
    subscriptions = List.copyOf(subscriptions);
    messages = List.copyOf(messages);
    ihaves = List.copyOf(ihaves);
    iwants = List.copyOf(iwants);
    grafts = List.copyOf(grafts);
    prunes = List.copyOf(prunes);
    idontwants = List.copyOf(idontwants);
  }

  /** A topic joined ({@code subscribe}) or left. */
  public record Subscription(String topic, boolean subscribe) {}

  /** Ids of recent messages on a topic. */
  public record Ihave(String topic, List<MessageId> ids) {

    public Ihave {
      ids = List.copyOf(ids);
    }
  }

  /**
   * Notifies the receiver that it was removed from the topic's mesh.
   *
   * @param backoffSeconds how long the receiver must not send a GRAFT, an unsigned 64-bit number; 0
   *     when the field is absent
   */
  public record Prune(String topic, long backoffSeconds) {}

  /** Collects the parts of an RPC. */
  public static final class Builder {

    private final List<Subscription> subscriptions = new ArrayList<>();
    private final List<DecodedMessage> messages = new ArrayList<>();
    private final List<Ihave> ihaves = new ArrayList<>();
    private final List<MessageId> iwants = new ArrayList<>();
    private final List<String> grafts = new ArrayList<>();
    private final List<Prune> prunes = new ArrayList<>();
    private final List<MessageId> idontwants = new ArrayList<>();

    public Builder subscription(String topic, boolean subscribe) {
      subscriptions.add(new Subscription(topic, subscribe));
      return this;
    }

    public Builder message(DecodedMessage message) {
      messages.add(message);
      return this;
    }

    public Builder ihave(String topic, List<MessageId> ids) {
      ihaves.add(new Ihave(topic, ids));
      return this;
    }

    public Builder iwant(Collection<MessageId> ids) {
      iwants.addAll(ids);
      return this;
    }

    public Builder graft(String topic) {
      grafts.add(topic);
      return this;
    }

    public Builder prune(String topic, long backoffSeconds) {
      prunes.add(new Prune(topic, backoffSeconds));
      return this;
    }

    public Builder idontwant(MessageId id) {
      idontwants.add(id);
      return this;
    }

    public Rpc build() {
      return new Rpc(subscriptions, messages, ihaves, iwants, grafts, prunes, idontwants);
    }
  }
}
