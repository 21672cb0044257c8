package io.grapevine.run.worker;

import io.grapevine.run.sandbox.Sandbox;
import io.grapevine.run.supervisor.CommandScript;
import io.grapevine.run.supervisor.ItemShell;
import io.grapevine.run.supervisor.LinuxPorts;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Confinement;
import io.grapevine.run.system.ContainerEngine;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Says how a command starts: what it sees, and with which variables. */
final class Launches {

  /** A second, short path of the temporary directory in a container, for the {@link RunSocket}. */
  private static final Path CONTAINER_SOCKETS = Path.of("/run/grapevine");

  private Launches() {}

  /** Outside of a container, through the entrance of a sandbox. */
  static Supervisor.Launch inSandbox(
      RunPayload payload, OptionalInt threads, List<Integer> gpus, Sandbox.Entrance entrance) {
    return new Supervisor.Launch(
        entrance.wrapper(),
        command(payload, threads, gpus, entrance),
        directory(payload, entrance),
        InstalledPrograms.variables(),
        payload.stdin(),
        payload.terminal(),
        payload.mergesErrors(),
        (long) payload.memoryMb() << 20,
        entrance.confinement());
  }

  /** An {@link ItemShell}, which gets nothing of the requester but the limit for memory. */
  static Supervisor.Launch itemShell(RunPayload payload, Sandbox.Entrance entrance) {
    return new Supervisor.Launch(
        entrance.wrapper(),
        new CommandScript(ItemShell.COMMAND, Map.of(), Optional.empty()),
        "/",
        InstalledPrograms.variables(),
        false,
        Optional.empty(),
        false,
        (long) payload.memoryMb() << 20,
        entrance.confinement());
  }

  /** The arguments and variables of a command in a sandbox. */
  static CommandScript command(
      RunPayload payload, OptionalInt threads, List<Integer> gpus, Sandbox.Entrance entrance) {
    Map<String, String> variables = variables(payload, threads, entrance.variables());
    variables.putAll(fileVariables(payload, entrance.temporary()));
    Optional.ofNullable(entrance.variables().get("HOME"))
        .map(InstalledPrograms::pathWith)
        .ifPresent(path -> variables.putIfAbsent("PATH", path));
    variables.put("CUDA_DEVICE_ORDER", "PCI_BUS_ID");
    variables.put("CUDA_VISIBLE_DEVICES", joined(gpus));
    return new CommandScript(payload.command(), variables, payload.umask());
  }

  /** Where a command in a sandbox starts, as it sees it. */
  static String directory(RunPayload payload, Sandbox.Entrance entrance) {
    return entrance.project() + "/" + payload.directory();
  }

  /** The requester's variables replace those of the machine, but add to its options for Java. */
  private static Map<String, String> variables(
      RunPayload payload, OptionalInt threads, Map<String, String> ofMachine) {
    Map<String, String> variables = new TreeMap<>(ofMachine);
    variables.put("PYTHONUNBUFFERED", "1");
    threads.ifPresent(count -> variables.put("OMP_NUM_THREADS", Integer.toString(count)));
    payload
        .env()
        .forEach(
            (name, value) ->
                variables.merge(
                    name,
                    value,
                    (own, sent) -> name.equals(Sandbox.JAVA_OPTIONS) ? own + " " + sent : sent));
    return variables;
  }

  /** The variables that name the files through which the peer reaches the command. */
  private static Map<String, String> fileVariables(RunPayload payload, Path temporary) {
    Map<String, String> variables = new TreeMap<>();
    if (payload.socket()) {
      variables.put(RunSocket.VARIABLE, temporary.resolve(RunSocket.FILE_NAME).toString());
    }
    if (payload.yields()) {
      variables.put(WantedFile.VARIABLE, temporary.resolve(WantedFile.FILE_NAME).toString());
    }
    return variables;
  }

  private static String joined(List<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  /**
   * In a container, as the user of this process. The engine has no sandbox, so the requester's
   * variables reach it in a file, and never as its own.
   */
  static Supervisor.Launch inContainer(
      RunPayload payload,
      Workspace space,
      Affinity affinity,
      List<Integer> gpus,
      ContainerEngine engine,
      String name,
      Path variableFile)
      throws IOException {
    Map<String, String> directories =
        Map.of("HOME", space.home().toString(), "TMPDIR", space.temporary().toString());
    Map<String, String> variables = variables(payload, affinity.threads(), directories);
    variables.putAll(fileVariables(payload, CONTAINER_SOCKETS));
    Files.write(variableFile, variables.entrySet().stream().map(Object::toString).toList());
    List<String> command = new ArrayList<>();
    command.add(
        InstalledPrograms.find(engine.program()).map(Path::toString).orElse(engine.program()));
    command.addAll(List.of("run", "--name=" + name, "--interactive", "--init"));
    command.addAll(List.of("--cap-drop=ALL", "--security-opt=no-new-privileges"));
    command.addAll(List.of("--security-opt=label=disable", "--log-driver=none"));
    command.add("--user=" + (engine.isRootless() ? "0:0" : Linux.user() + ":" + Linux.group()));
    command.addAll(
        List.of(
            "--env-file=" + variableFile,
            "--workdir=" + space.work().resolve(payload.directory())));
    command.add("--shm-size=2g");
    payload.terminal().ifPresent(_ -> command.addAll(ContainerEngine.CONTAINER_TERMINAL));
    command.addAll(affinity.containerOptions(engine));
    command.addAll(LinuxPorts.publishing(payload.ports()));
    Stream.of(space.work(), space.temporary(), space.home())
        .forEach(folder -> command.add("--volume=%s:%<s".formatted(folder)));
    if (payload.socket() || payload.yields()) {
      command.add("--volume=" + space.temporary() + ":" + CONTAINER_SOCKETS);
    }
    if (payload.memoryMb() > 0) {
      command.add("--memory=" + payload.memoryMb() + "m");
      command.add("--memory-swap=" + payload.memoryMb() + "m");
    }
    if (engine.program().equals("podman")) {
      gpus.forEach(number -> command.add("--device=nvidia.com/gpu=" + number));
    } else if (!gpus.isEmpty()) {
      command.add("--gpus=\"device=" + joined(gpus) + "\"");
    }
    command.add(payload.image().orElseThrow());
    command.addAll(payload.command());
    return new Supervisor.Launch(
        Supervisor.Launch.NEW_SESSION,
        new CommandScript(command, Map.of(), Optional.empty()),
        "/",
        System.getenv(),
        payload.stdin(),
        payload.terminal(),
        payload.mergesErrors(),
        0,
        Confinement.NONE);
  }
}
