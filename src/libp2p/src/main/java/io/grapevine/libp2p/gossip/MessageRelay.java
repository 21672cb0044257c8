package io.grapevine.libp2p.gossip;

import static io.grapevine.libp2p.gossip.GossipCounter.ACCEPTED;
import static io.grapevine.libp2p.gossip.GossipCounter.DUPLICATE;
import static io.grapevine.libp2p.gossip.GossipCounter.FORGED;
import static io.grapevine.libp2p.gossip.GossipCounter.IGNORED;
import static io.grapevine.libp2p.gossip.GossipCounter.OWN_ECHO;
import static io.grapevine.libp2p.gossip.GossipCounter.RECEIVED;
import static io.grapevine.libp2p.gossip.GossipCounter.REFUSED;
import static io.grapevine.libp2p.gossip.GossipCounter.REJECTED;
import static io.grapevine.libp2p.gossip.GossipCounter.REPLAYED;
import static io.grapevine.libp2p.gossip.GossipCounter.UNKNOWN_TOPIC;
import static io.grapevine.libp2p.gossip.GossipCounter.VALIDATION_FULL;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Submits received messages for validation, forwards the valid ones, and publishes local messages.
 */
final class MessageRelay {

  private final RouterState state;
  private final LazyGossip lazyGossip;

  MessageRelay(RouterState state, LazyGossip lazyGossip) {
    this.state = state;
    this.lazyGossip = lazyGossip;
  }

  void received(PeerState from, DecodedMessage message, Instant now) {
    switch (message) {
      case DecodedMessage.Refused refused -> refuse(from, refused.topic());
      case GossipMessage wellFormed -> received(from, wellFormed, now);
    }
  }

  /**
   * Penalises the sender of a message that violates the signing policy. The invalid-message penalty
   * (P4) applies only to subscribed topics, so other topics get the behaviour penalty.
   */
  private void refuse(PeerState from, String topic) {
    state.count(REFUSED, topic);
    if (state.meshes.containsKey(topic)) {
      state.scores.invalidMessage(from.id, topic);
    } else {
      state.scores.misbehaved(from.id, 1);
    }
  }

  private void received(PeerState from, GossipMessage message, Instant now) {
    String topic = message.topic();
    Mesh mesh = state.meshes.get(topic);
    if (mesh == null) {
      state.count(UNKNOWN_TOPIC, "");
      return;
    }
    boolean isKnown = state.seen.contains(message.id(), now);
    if (message.author().equals(state.self)) {
      state.count(isKnown ? DUPLICATE : OWN_ECHO, topic);
    } else if (state.validations.join(message, from.id)) {
      state.count(DUPLICATE, topic);
    } else if (isKnown) {
      state.count(DUPLICATE, topic);
      state.emit(new Effect.PeerHas(from.id, message.id()));
    } else if (!state.replays.allows(message.author(), message.seqno(), now)) {
      state.count(REPLAYED, topic);
    } else if (!state.validations.begin(message, from.id)) {
      state.count(VALIDATION_FULL, topic);
    } else {
      // Mark the message as seen, so that further copies are treated as duplicates.
      state.seen.add(message.id(), now);
      state.promises.fulfilled(message.id());
      lazyGossip.announce(mesh, message, from);
      state.count(RECEIVED, topic);
      state.emit(new Effect.Validate(message, from.id));
    }
  }

  /** Handles the result of a validation. */
  void validated(GossipMessage message, Validity validity, Instant now) {
    PendingValidations.Validation validation = state.validations.end(message).orElse(null);
    if (validation == null) {
      return;
    }
    switch (validity) {
      case VALID -> accept(message, validation, now);
      case IGNORED -> state.count(IGNORED, message.topic());
      case REJECTED -> {
        state.count(REJECTED, message.topic());
        punishSenders(message, validation);
      }
      case FORGED -> {
        state.count(FORGED, message.topic());
        punishSenders(message, validation);
        tryRivals(message.id(), validation, now);
      }
    }
  }

  private void accept(
      GossipMessage message, PendingValidations.Validation validation, Instant now) {
    String topic = message.topic();
    state.count(ACCEPTED, topic);
    state.replays.accepted(message.author(), message.seqno(), now);
    state.scores.firstDelivery(validation.first(), topic);
    state.cache.put(message);
    Mesh mesh = state.meshes.get(topic);
    if (mesh != null) {
      state.send(message, receivers(mesh, message, validation.senders()));
    }
  }

  /** Mesh members that do not have the message yet. */
  private List<PeerId> receivers(Mesh mesh, GossipMessage message, Set<PeerId> senders) {
    List<PeerId> receivers = new ArrayList<>(mesh.members().size());
    for (PeerId id : mesh.members()) {
      PeerState peer = state.peers.get(id);
      if (peer != null
          && peer.isWritable()
          && peer.topics.contains(mesh.topic())
          && !peer.unwanted.containsKey(message.id())
          && !senders.contains(id)
          && !id.equals(message.author())) {
        receivers.add(id);
      }
    }
    return receivers;
  }

  private void punishSenders(GossipMessage message, PendingValidations.Validation validation) {
    validation.senders().forEach(peer -> state.scores.invalidMessage(peer, message.topic()));
  }

  /**
   * Reprocesses the other messages that arrived with a forged message's id, since one of them may
   * be genuine.
   */
  private void tryRivals(MessageId id, PendingValidations.Validation validation, Instant now) {
    state.seen.forget(id);
    for (PendingValidations.Rival rival : validation.rivals()) {
      PeerState from = state.peers.get(rival.from());
      if (from != null) {
        received(from, rival.message(), now);
      }
    }
  }

  /** Sends a locally published message to every subscriber with a sufficient score. */
  void publish(GossipMessage message, Instant now) {
    if (!state.seen.add(message.id(), now)) {
      return;
    }
    state.cache.put(message);
    state.own.add(message, now);
    double threshold = state.config.score().thresholds().publish();
    List<PeerState> receivers =
        state.subscribers(message.topic(), peer -> state.score(peer) >= threshold);
    state.send(message, receivers.stream().map(peer -> peer.id).toList());
  }
}
