package io.grapevine.run.worker;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Says how a command starts: what it sees, and with which variables. */
final class Launches {
  /** Not the terminals, cameras and disks. Python's multiprocessing needs the last one. */
  private static final List<String> DEVICES =
      List.of("null", "zero", "full", "random", "urandom", "tty", "shm");

  private Launches() {}

  /** Outside of a container. It adds the command's rights to the sandbox. */
  static Supervisor.Launch inSandbox(
      RunPayload payload, Workspace space, List<Integer> gpus, List<Path> read, Sandbox sandbox)
      throws IOException {
    for (Path path : Programs.readable(read)) {
      sandbox.read(path);
    }
    List<Path> written = new ArrayList<>(List.of(space.work(), space.temporary(), space.home()));
    DEVICES.forEach(name -> written.add(Path.of("/dev", name)));
    if (!gpus.isEmpty()) {
      // CUDA opens the devices of all GPUs, and names its threads through /proc.
      written.add(Path.of("/proc"));
      WorkFolders.list(Path.of("/dev")).stream()
          .filter(device -> device.getName().matches("nvidia.*|dxg"))
          .forEach(device -> written.add(device.toPath()));
    }
    for (Path path : written) {
      sandbox.write(path);
    }
    Map<String, String> variables = variables(payload, space);
    variables.put("CUDA_DEVICE_ORDER", "PCI_BUS_ID");
    variables.put("CUDA_VISIBLE_DEVICES", joined(gpus));
    return new Supervisor.Launch(
        payload.command(),
        space.work().resolve(FileNames.toPath(payload.directory())),
        Programs.variables(),
        variables,
        sandbox);
  }

  private static Map<String, String> variables(RunPayload payload, Workspace space) {
    Map<String, String> variables = new TreeMap<>();
    variables.put("HOME", space.home().toString());
    variables.put("TMPDIR", space.temporary().toString());
    variables.put("PYTHONUNBUFFERED", "1");
    variables.put("OMP_NUM_THREADS", Integer.toString(payload.cpus()));
    variables.putAll(payload.env());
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
      List<Integer> gpus,
      ContainerEngine engine,
      String name,
      Path variableFile)
      throws IOException {
    Files.write(
        variableFile, variables(payload, space).entrySet().stream().map(Object::toString).toList());
    List<String> command = new ArrayList<>();
    command.add(Programs.find(engine.program()).map(Path::toString).orElse(engine.program()));
    command.addAll(List.of("run", "--name=" + name, "--interactive", "--init"));
    command.addAll(List.of("--cap-drop=ALL", "--security-opt=no-new-privileges"));
    command.addAll(List.of("--security-opt=label=disable", "--log-driver=none"));
    command.add(
        "--user=" + (engine.isRootless() ? "0:0" : Linux.user() + ":" + Linux.call("getegid")));
    command.addAll(
        List.of(
            "--env-file=" + variableFile,
            "--workdir=" + space.work().resolve(payload.directory())));
    command.add("--shm-size=2g");
    Stream.of(space.work(), space.temporary(), space.home())
        .forEach(folder -> command.add("--volume=%s:%<s".formatted(folder)));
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
    return new Supervisor.Launch(command, Path.of("/"), System.getenv(), Map.of(), null);
  }
}
