package io.grapevine.work.models;

import io.grapevine.job.Variant;
import io.grapevine.limits.BoundedMap;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** A model server of this machine: what it has, how busy it is, and how fast. Thread-safe. */
final class ModelServer {
  /** Latest conversations that count as cached. Servers keep a few, as far as memory allows. */
  static final int CONVERSATIONS_MAX = 32;

  private final ServerClient client;
  private final ServerWatch watch;
  private final BoundedMap<String, ModelPace> paces = new BoundedMap<>(Variant.COUNT_MAX);
  private final BoundedMap<String, String> conversations = new BoundedMap<>(CONVERSATIONS_MAX);
  private int running;

  /**
   * @param background runs the looks at the server
   */
  ModelServer(ServerClient client, Executor background) {
    this.client = client;
    this.watch = new ServerWatch(client.toString(), client::look, background, System::nanoTime);
  }

  ServerClient client() {
    return client;
  }

  /** The models that it has at the moment; none if it is not there. */
  List<Model> models() {
    return watch.state().map(ServerState::all).orElse(List.of());
  }

  /**
   * How it would answer a request now; empty if it does not have the model.
   *
   * @param conversation key of the conversation, or empty
   */
  Optional<Candidate> candidate(String model, String conversation) {
    return watch
        .state()
        .flatMap(state -> state.nameOf(model).map(name -> candidate(state, name, conversation)));
  }

  private synchronized Candidate candidate(ServerState state, String model, String conversation) {
    boolean isLoaded = state.loaded().contains(model);
    boolean isWarm = isLoaded && model.equals(conversations.get(conversation));
    Optional<Duration> runTime =
        Optional.ofNullable(paces.get(model)).flatMap(pace -> pace.expected(isLoaded));
    return new Candidate(this, state, model, isWarm, running, runTime);
  }

  /** A request begins. */
  synchronized void began() {
    running++;
  }

  /** A request is over, however it ended. */
  synchronized void ended() {
    running--;
  }

  /**
   * A request was answered.
   *
   * @param before this server as it was before the request
   */
  synchronized void answered(Candidate before, String conversation, AnswerTime time) {
    if (!before.isLoaded()) {
      watch.loaded(before.model());
    }
    if (before.isFree()) {
      paces
          .computeIfAbsent(before.model(), model -> new ModelPace())
          .learn(time, before.isLoaded(), before.isWarm());
    }
    if (!conversation.isEmpty()) {
      conversations.putLast(conversation, before.model());
    }
  }

  /** A request failed. */
  void failed(IOException fault) {
    watch.failed(fault);
  }
}
