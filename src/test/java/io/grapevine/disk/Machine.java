package io.grapevine.disk;

import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** A whole peer in this JVM, whose data is on a disk of its own. */
public final class Machine implements AutoCloseable {
  /** The key of the machine's administrator. */
  public static final String KEY = "key-of-the-machines-with-faulty-disks";

  private final String name;
  private final String role;
  private final FaultyDisk disk;
  private final BiConsumer<Machine, GenericApplicationContext> beans;
  private volatile @Nullable ConfigurableApplicationContext context;

  Machine(
      String name, String role, Path mount, BiConsumer<Machine, GenericApplicationContext> beans)
      throws IOException {
    this.name = name;
    this.role = role;
    this.disk = new FaultyDisk(mount);
    this.beans = beans;
  }

  public FaultyDisk disk() {
    return disk;
  }

  /** The directory with the keys and the stores. */
  public Path data() {
    return disk.root().resolve("data");
  }

  public boolean isOn() {
    return context != null;
  }

  /** A bean of the running peer. */
  public <T> T bean(Class<T> type) {
    return Objects.requireNonNull(context, name + " is off").getBean(type);
  }

  /**
   * The address of its HTTP API, which changes at each start. While it is off, one that refuses.
   */
  public String url() {
    ConfigurableApplicationContext running = context;
    return "http://127.0.0.1:"
        + (running == null ? "1" : running.getEnvironment().getProperty("local.server.port"));
  }

  /** Starts the peer, which dials the other machine if that is on. */
  void start(Machine other) {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--server.shutdown=immediate",
                "--grapevine.name=" + name,
                "--grapevine.roles=" + role,
                "--grapevine.jobs.drain-limit=1ms",
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.identity.key-file=" + data().resolve("peer.key"),
                "--grapevine.access.key-file=" + data().resolve("access.key"),
                "--grapevine.access.keys.test.key=" + KEY,
                "--grapevine.access.keys.test.right=admin",
                "--grapevine.storage.url=jdbc:sqlite:" + data().resolve("store.db")));
    if (other.isOn()) {
      Peer peer = other.bean(Peer.class);
      settings.add(
          "--grapevine.network.bootstrap="
              + peer.addresses().getFirst().withPeer(peer.peerId().toMultihash()));
    }
    context =
        new SpringApplicationBuilder(GrapevineService.class)
            .initializers(empty -> beans.accept(this, (GenericApplicationContext) empty))
            .registerShutdownHook(false)
            .run(settings.toArray(String[]::new));
  }

  void stop() {
    ConfigurableApplicationContext running = context;
    context = null;
    if (running != null) {
      running.close();
    }
  }

  @Override
  public void close() throws IOException {
    try (disk) {
      disk.heal();
      stop();
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
