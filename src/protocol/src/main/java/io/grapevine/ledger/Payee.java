package io.grapevine.ledger;

import io.grapevine.libp2p.peer.PeerId;

/**
 * The party that earns the rewards for a worker's jobs. The payee depends on how the worker was
 * admitted to the network. Only a trusted peer of the deployment can choose its own payee id.
 *
 * @param id the peer id of a machine, or the name that an administrator has given a pool. For the
 *     deployment, it is the worker's attribute {@code pool}, or empty
 */
public record Payee(Kind kind, String id) {
  /** The payee for peers that share a cluster's secret, or are instances of one application. */
  public static final Payee DEPLOYMENT = new Payee(Kind.DEPLOYMENT, "");

  public enum Kind {
    DEPLOYMENT,
    MACHINE,
    POOL
  }

  public static Payee machine(PeerId peer) {
    return new Payee(Kind.MACHINE, peer.toString());
  }

  public static Payee pool(String name) {
    return new Payee(Kind.POOL, name);
  }

  /** Returns the deployment's payee for the given pool. Other kinds are returned unchanged. */
  public Payee withOwnPool(String pool) {
    return kind == Kind.DEPLOYMENT ? new Payee(kind, pool) : this;
  }

  /** The stored form, such as {@code POOL:gpus}. */
  public String toText() {
    return kind + ":" + id;
  }

  /** Parses the format produced by {@link #toText}. */
  public static Payee parse(String text) {
    String[] parts = text.split(":", 2);
    return new Payee(Kind.valueOf(parts[0]), parts[1]);
  }
}
