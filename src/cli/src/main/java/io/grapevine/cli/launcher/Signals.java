package io.grapevine.cli.launcher;

import java.io.Closeable;
import java.lang.invoke.LambdaConversionException;
import java.lang.invoke.LambdaMetafactory;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Ignores and handles the signals of this process. The JDK offers that only in its module {@code
 * jdk.unsupported}, whose use by name is a warning that cannot be switched off. A signal that this
 * system lacks, or that was ignored when the process started, stays as it is.
 */
public final class Signals {
  private static final String SIGNAL = "sun.misc.Signal";
  private static final String HANDLER = "sun.misc.SignalHandler";

  private Signals() {}

  /** Ignores signals such as HUP. */
  public static void ignore(String... names) {
    try {
      for (String name : names) {
        install(name, Class.forName(HANDLER).getField("SIG_IGN").get(null));
      }
    } catch (ReflectiveOperationException noSuchSignal) {
      // The signal stays as it is.
    }
  }

  /**
   * Runs an action on a new thread for each signal with this name, such as INT.
   *
   * @return restores the earlier handler
   */
  public static Closeable handle(String name, Runnable action) {
    try {
      Object earlier = install(name, handlerOf(action));
      return () -> restore(name, earlier);
    } catch (ReflectiveOperationException | LambdaConversionException noSuchSignal) {
      return () -> {};
    }
  }

  private static void restore(String name, Object earlier) {
    try {
      install(name, earlier);
    } catch (ReflectiveOperationException impossible) {
      throw new LinkageError("a handler that was installed cannot be replaced", impossible);
    }
  }

  /** A lambda, since a dynamic proxy would add tens of milliseconds to the start of a command. */
  private static Object handlerOf(Runnable action)
      throws ReflectiveOperationException, LambdaConversionException {
    MethodHandles.Lookup lookup = MethodHandles.lookup();
    MethodType handle = MethodType.methodType(void.class, Class.forName(SIGNAL));
    MethodHandle body =
        lookup.findStatic(
            Signals.class, "run", MethodType.methodType(void.class, Runnable.class, Object.class));
    MethodType factory = MethodType.methodType(Class.forName(HANDLER), Runnable.class);
    MethodHandle create =
        LambdaMetafactory.metafactory(lookup, "handle", factory, handle, body, handle).getTarget();
    try {
      return create.invoke(action);
    } catch (Throwable impossible) {
      throw new ReflectiveOperationException(impossible);
    }
  }

  @SuppressWarnings("unused") // The body of the handler.
  private static void run(Runnable action, Object signal) {
    action.run();
  }

  /** Returns the earlier handler. */
  private static Object install(String name, Object handler) throws ReflectiveOperationException {
    Class<?> signal = Class.forName(SIGNAL);
    return signal
        .getMethod("handle", signal, Class.forName(HANDLER))
        .invoke(null, signal.getConstructor(String.class).newInstance(name), handler);
  }
}
