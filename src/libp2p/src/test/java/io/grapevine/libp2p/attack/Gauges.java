package io.grapevine.libp2p.attack;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures heap and threads around an attack. */
final class Gauges {
  private static final Pattern STACK_THREAD = Pattern.compile("(libp2p|pubsub)-(?!validator)");

  private Gauges() {}

  /**
   * Bytes of live objects, as the collector has counted them. The heap that is used when this
   * thread runs again also has the garbage that a flood has caused in between.
   */
  static long liveHeap() {
    System.gc();
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }

  /** Bytes of live objects and garbage. */
  static long usedHeap() {
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /**
   * Counts the threads of the stack by their names, virtual ones included. The validators do not
   * count: their number is fixed, and they start with the first messages.
   *
   * <p>The only public way to list virtual threads is a thread dump, which can crash Java 25 while
   * they mount and unmount (JDK-8364343). So this asks the JDK's internal thread containers, which
   * needs {@code --add-exports java.base/jdk.internal.vm=ALL-UNNAMED}.
   */
  static int stackThreads() {
    try {
      return count(
          Class.forName("jdk.internal.vm.ThreadContainers").getMethod("root").invoke(null));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the threads cannot be listed; see testJvm in pom.xml", e);
    }
  }

  private static int count(Object container) throws ReflectiveOperationException {
    int count = 0;
    for (Object thread : members(container, "threads")) {
      count += STACK_THREAD.matcher(((Thread) thread).getName()).lookingAt() ? 1 : 0;
    }
    for (Object child : members(container, "children")) {
      count += count(child);
    }
    return count;
  }

  private static Object[] members(Object container, String method)
      throws ReflectiveOperationException {
    Class<?> type = Class.forName("jdk.internal.vm.ThreadContainer");
    return ((Stream<?>) type.getMethod(method).invoke(container)).toArray();
  }
}
