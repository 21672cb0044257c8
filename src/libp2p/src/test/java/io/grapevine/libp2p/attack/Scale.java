package io.grapevine.libp2p.attack;

/** How large the attacks are. They are small unless {@code -Dattack.full=true} is set. */
final class Scale {
  private Scale() {}

  static boolean full() {
    return Boolean.getBoolean("attack.full");
  }

  static int of(int brief, int full) {
    return full() ? full : brief;
  }
}
