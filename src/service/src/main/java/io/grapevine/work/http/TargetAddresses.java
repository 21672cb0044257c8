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
 * Resolves a target's host name once and filters the addresses by the policy. Only these addresses
 * are dialled, which prevents DNS rebinding between the check and the connection.
 */
public final class TargetAddresses {
  private final TargetPolicy policy;
  private final NameResolver resolver;
  private final String advice;

  /**
   * @param advice a sentence appended to error messages that explains how to allow a refused
   *     address
   */
  public TargetAddresses(TargetPolicy policy, NameResolver resolver, String advice) {
    this.policy = policy;
    this.resolver = resolver;
    this.advice = advice;
  }

  /**
   * Returns the addresses that may be dialled; never empty.
   *
   * @param target the name of the target in error messages
   * @param deadline the deadline as a {@link System#nanoTime} value
   * @throws WorkFailedException if no address is allowed or the lookup fails; another worker may
   *     succeed
   */
  public List<InetAddress> of(String host, int port, Object target, long deadline)
      throws InterruptedException {
    List<InetAddress> allowed = new ArrayList<>();
    String reason = "no address";
    for (InetAddress address : resolve(host, target, deadline)) {
      Optional<String> refusal = policy.refusal(address, port);
      if (refusal.isPresent()) {
        reason = refusal.get();
      } else {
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
   * Returns the reason why all of the host's addresses are refused. Returns empty if at least one
   * is allowed, or if the name cannot currently be resolved.
   *
   * @param deadline the deadline as a {@link System#nanoTime} value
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
      throw WorkFailedException.unreachable("the DNS lookup for %s timed out".formatted(target));
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof UnknownHostException) {
        throw WorkFailedException.unreachable(
            "the host of %s was not found in DNS".formatted(target));
      }
      throw WorkFailedException.unreachable("the name of %s cannot be resolved".formatted(target))
          .causedBy(failed);
    }
  }
}
