package io.grapevine.scheduler;

import io.grapevine.limits.RateLimit;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Limits the unfinished jobs and the rate of each client, so that one cannot crowd out the others.
 * The names of clients are not verified here.
 *
 * <p>When the table is full, an idle client is evicted in LRU order. A client is idle if it has no
 * unfinished jobs and its token bucket is full. If none is found, new clients share one account.
 */
final class ClientQuotas {
  private static final String THE_REST = "";

  private final ClientLimits limits;
  private final SequencedMap<String, Account> accounts = new LinkedHashMap<>();

  ClientQuotas(ClientLimits limits) {
    this.limits = limits;
  }

  /** The account on which the jobs of a client count. */
  Account of(String client, Instant now) {
    boolean hasOwn =
        accounts.containsKey(client) || accounts.size() < limits.clientsMax() || forgetOne(now);
    Account account =
        accounts.computeIfAbsent(hasOwn ? client : THE_REST, name -> new Account(name, limits));
    accounts.putLast(account.name, account);
    return account;
  }

  /** Releases the quota that one job of this account held. */
  void leave(String account) {
    Account found = accounts.get(account);
    if (found != null) {
      found.open--;
    }
  }

  private boolean forgetOne(Instant now) {
    Iterator<Account> oldestFirst = accounts.values().iterator();
    for (int looked = 0; oldestFirst.hasNext() && looked < ClientLimits.LOOKS_MAX; looked++) {
      Account account = oldestFirst.next();
      if (account.open == 0 && account.rate.isUnused(now)) {
        oldestFirst.remove();
        return true;
      }
    }
    return false;
  }

  /** The unfinished jobs and the rate of one client. */
  static final class Account {
    final String name;
    final RateLimit rate;
    int open;

    Account(String name, ClientLimits limits) {
      this.name = name;
      this.rate =
          new RateLimit(Duration.ofSeconds(1).dividedBy(limits.perSecond()), limits.burst());
    }
  }
}
