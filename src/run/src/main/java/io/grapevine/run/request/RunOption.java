package io.grapevine.run.request;

import io.grapevine.cli.commands.Option;
import io.grapevine.run.cli.RunCommand;
import java.util.List;

/** The options of the commands for runs; {@link RunCommand} says which command has which. */
public enum RunOption implements Option {
  DETACH("-d --detach", "", "Prints the number of the run and returns; files come back later"),
  EACH("--each", "[NAME=]ITEMS", "Runs once for each of a,b,c or 1-500 or - (lines of the input)"),
  NULL("-0 --null", "", "Reads the items of --each - with NUL between them, as from find -print0"),
  SPLIT("--split", "", "If the items are files, sends each one only to the item that names it"),
  CPUS("--cpus", "N", "Processors to reserve; by default one, and it may also use idle ones"),
  MEMORY(
      "--memory",
      "SIZE",
      "Memory that it needs, such as 16G; by default in proportion to its processors"),
  GPU("--gpu", "N", "GPUs that it needs; default 0"),
  ON("--on", "MACHINE", "Runs only on this machine, or with --on all once on each machine"),
  OS("--os", "SYSTEM", "linux, macos or any; default: any that the program suits"),
  IMAGE("--image", "NAME", "Runs in a container of this image"),
  WITH("--with", "PATH", "Also sends a secret, a cache or a path from elsewhere, read-only"),
  OUT("--out", "PATTERN", "Also brings back these files from a cache, such as target/*.jar"),
  FRESH("--fresh", "", "Gives it an empty workspace and home, which are thrown away afterwards"),
  GIT_HISTORY("--git-history", "", "Also sends the branches and the files of earlier commits"),
  KEEP(
      "--keep", "PATH", "Saves this folder every five minutes, so that another machine can resume"),
  PORT("--port", "[HERE:]PORT", "Forwards this port from localhost to the run, while it runs"),
  LIVE("--live", "PATH", "Brings this file or folder back as it is written"),
  DRY_RUN("--dry-run", "", "Lists the files that would go, and why the others would not"),
  ENV(
      "--env",
      "NAME[=VALUE]",
      "Sets an environment variable; without a value, copies it from this shell"),
  RETRIES("--retries", "N", "Repeats the command up to N times if it fails"),
  TIMEOUT("--timeout", "TIME", "Gives up after this time, such as 90s, 5m, 2h or 3d"),
  AFTER("--after", "RUN", "Starts when that run has succeeded and its files are here"),
  YES("-y --yes", "", "Sends a large project without asking, and accepts unusual paths and braces"),
  TTY("-t -tt --tty", "", "Gives the command a terminal, even if input or output is redirected"),
  NO_TTY("-T --no-tty", "", "Gives the command no terminal"),
  PEER("--peer", "", "Prints the log of this machine's peer instead"),
  FOLLOW("-f --follow", "", "Follows the output until the run ends"),
  WAIT_TIMEOUT("--timeout", "TIME", "Returns with exit code 75 after this time; the runs go on"),
  ALL("-a --all", "", "Lists all runs, not only the open and the latest ones"),
  ALL_PROJECTS(
      "-a --all", "", "Removes the workspaces of all your projects, and your home directory there"),
  LENT("--lent", "", "Removes what all borrowers have on this machine instead"),
  TO("--to", "MACHINE", "Lends to this machine, too"),
  READ("--read", "PATH", "Lets commands read this file or folder, too"),
  NO_SANDBOX("--no-sandbox", "", "Lets commands do all that you can, as SSH does"),
  OFF("--off", "", "Withdraws the permission; lend --off alone withdraws it from everyone");

  private final String spellings;
  private final String value;
  private final String summary;

  RunOption(String spellings, String value, String summary) {
    this.spellings = spellings;
    this.value = value;
    this.summary = summary;
  }

  @Override
  public List<String> spellings() {
    return List.of(spellings.split(" "));
  }

  @Override
  public String value() {
    return value;
  }

  @Override
  public String summary() {
    return summary;
  }
}
