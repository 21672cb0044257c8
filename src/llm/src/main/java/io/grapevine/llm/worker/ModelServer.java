package io.grapevine.llm.worker;

import io.grapevine.job.message.Subtype;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;

/** A model server of this machine: what it has, how busy it is, and how fast. Thread-safe. */
final class ModelServer {
  /** Latest conversations that count as cached. Servers keep a few, as far as memory allows. */
  static final int MAX_CONVERSATIONS = 32;

  private final ServerClient client;
  private final ServerWatch watch;
  private final BoundedMap<String, ModelSpeed> paces = new BoundedMap<>(Subtype.MAX_COUNT);
  private final BoundedMap<String, String> conversations = new BoundedMap<>(MAX_CONVERSATIONS);
  private int running;

  /**
   * @param background runs the looks at the server
   */
  ModelServer(ServerClient client, Executor background) {
    this.client = client;
    this.watch =
        new ServerWatch(
            client.toString(), client::look, client::abortAll, background, System::nanoTime);
  }

  ServerClient client() {
    return client;
  }

  ServerWatch watch() {
    return watch;
  }

  /**
   * How it would answer a request now; empty if it does not have the model.
   *
   * @param conversation key of the conversation, or empty
   */
  Optional<Candidate> candidate(String name, String conversation, RecentModels recent) {
    return watch
        .state()
        .flatMap(
            state ->
                state
                    .find(name, () -> recent.digestOf(name))
                    .map(model -> candidate(state, model, conversation)));
  }

  private synchronized Candidate candidate(ServerState state, Model model, String conversation) {
    boolean isLoaded = state.loaded().contains(model.name());
    boolean isWarm = isLoaded && model.name().equals(conversations.get(conversation));
    Optional<Duration> runTime =
        Optional.ofNullable(paces.get(model.name())).flatMap(pace -> pace.expected(isLoaded));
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
    String name = before.model().name();
    if (!before.isLoaded()) {
      watch.loaded(name);
    }
    if (before.isFree()) {
      paces
          .computeIfAbsent(name, _ -> new ModelSpeed())
          .learn(time, before.isLoaded(), before.isWarm());
    }
    if (!conversation.isEmpty()) {
      conversations.putLast(conversation, name);
    }
  }
}
