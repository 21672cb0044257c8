package io.grapevine.observability;

import static io.grapevine.observability.GrapevineMeter.CALLBACKS_PENDING;
import static io.grapevine.observability.GrapevineMeter.CALLBACK_ATTEMPTS;
import static io.grapevine.observability.GrapevineMeter.tag;

import io.grapevine.callback.CallbackSender;
import io.grapevine.job.CallbackStatus.State;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/** The meters of callbacks. All series exist from the start. */
public final class CallbackMeters implements MeterBinder {
  private final CallbackSender sender;

  public CallbackMeters(CallbackSender sender) {
    this.sender = sender;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    CALLBACKS_PENDING.gauge(registry, sender::pending);
    for (State state : State.values()) {
      CALLBACK_ATTEMPTS.counts(registry, sender, it -> it.attemptsEndingAs(state), tag(state));
    }
  }
}
