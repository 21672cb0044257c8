package io.grapevine.work.http;

import io.grapevine.job.Failure;
import io.grapevine.work.WorkFailedException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Resolves the name of a target once, and keeps the addresses that the policy allows. Only these
 * are dialled, so a name that changes between the check and the dial has no effect.
 */
public final class TargetAddresses {
  private static final int MAX_ADDRESSES = 4;

  private final TargetPolicy policy;
  private final NameResolver resolver;
  private final String advice;

  /**
   * @param advice a sentence that says how to allow a refused address, which ends the error message
   */
  public TargetAddresses(TargetPolicy policy, NameResolver resolver, String advice) {
    this.policy = policy;
    this.resolver = resolver;
    this.advice = advice;
  }

  /**
   * The addresses that may be dialled; at least one.
   *
   * @param target the name of the target in error messages
   * @param deadline the deadline by {@link System#nanoTime}
   * @throws WorkFailedException if there is none; another worker may have one
   */
  public List<InetAddress> of(String host, int port, Object target, long deadline)
      throws InterruptedException {
    List<InetAddress> allowed = new ArrayList<>();
    String reason = "no address";
    for (InetAddress address : resolve(host, target, deadline)) {
      Optional<String> refusal = policy.refusal(address, port);
      if (refusal.isPresent()) {
        reason = refusal.get();
      } else if (allowed.size() < MAX_ADDRESSES) {
        allowed.add(address);
      }
    }
    if (allowed.isEmpty()) {
      // Retrying at this worker is pointless, because its policy will not change during the job.
      throw WorkFailedException.unreachable(refused(target, reason)).after(Failure.MAX_RETRY_AFTER);
    }
    return allowed;
  }

  /**
   * Why none of the host's addresses may be dialled. Empty if one may, and also if the name cannot
   * be resolved now.
   *
   * @param deadline the deadline by {@link System#nanoTime}
   */
  public Optional<String> refusal(String host, int port, long deadline)
      throws InterruptedException {
    try {
      List<Optional<String>> refusals =
          resolve(host, host, deadline).stream().map(one -> policy.refusal(one, port)).toList();
      return refusals.isEmpty() || refusals.stream().anyMatch(Optional::isEmpty)
          ? Optional.empty()
          : refusals.getLast().map(reason -> refused(host, reason));
    } catch (WorkFailedException unresolved) {
      return Optional.empty();
    }
  }

  private String refused(Object target, String reason) {
    return "%s leads to a %s address. %s".formatted(target, reason, advice);
  }

  /**
   * Resolves a name on a separate thread, because a DNS lookup cannot be interrupted. The thread
   * may outlive the request.
   */
  private List<InetAddress> resolve(String host, Object target, long deadline)
      throws InterruptedException {
    FutureTask<List<InetAddress>> lookup = new FutureTask<>(() -> resolver.resolve(host));
    Thread.ofVirtual().name("grapevine-look-up").start(lookup);
    try {
      return lookup.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      throw WorkFailedException.unreachable(
          "the name of %s was not resolved in time".formatted(target));
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof UnknownHostException) {
        throw WorkFailedException.unreachable(
            "the host of %s is not known to the name server".formatted(target));
      }
      throw WorkFailedException.unreachable("the name of %s cannot be resolved".formatted(target))
          .causedBy(failed);
    }
  }
}
