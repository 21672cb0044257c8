package io.grapevine.cli.launcher;

/** Lets this process outlive its terminal. */
public final class Signals {
  private Signals() {}

  /**
   * Ignores signals such as HUP. The JDK offers that only in its module {@code jdk.unsupported},
   * whose use by name is a warning that cannot be switched off.
   */
  public static void ignore(String... names) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object ignore = handler.getField("SIG_IGN").get(null);
      for (String name : names) {
        Object one = signal.getConstructor(String.class).newInstance(name);
        signal.getMethod("handle", signal, handler).invoke(null, one, ignore);
      }
    } catch (ReflectiveOperationException noSuchSignal) {
      // Windows has none of them.
    }
  }
}
