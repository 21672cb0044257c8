package io.grapevine.run.request;

import io.grapevine.cli.commands.Option;
import io.grapevine.run.cli.RunCommand;
import java.util.List;

/** The options of the commands for runs; {@link RunCommand} says which command has which. */
public enum RunOption implements Option {
  DETACH("-d --detach", "", "Prints the number of the run and returns; files come back later"),
  EACH("--each", "[NAME=]ITEMS", "Runs once for each of a,b,c or 1-500 or - (lines of the input)"),
  NULL("-0 --null", "", "Reads the items of --each - with NUL between them, as from find -print0"),
  SPLIT("--split", "", "Gives each item only its own of the files that the items name"),
  CPUS("--cpus", "N", "Processors that it books; default: one, and it may use the idle ones"),
  MEMORY("--memory", "SIZE", "Memory that it needs, such as 16G; default: its processors' share"),
  GPU("--gpu", "N", "GPUs that it needs; default 0"),
  ON("--on", "MACHINE", "Runs only there; all runs the command once on each machine"),
  OS("--os", "SYSTEM", "linux, macos, windows or any; default: any that the program suits"),
  IMAGE("--image", "NAME", "Runs in a container of this image"),
  WITH("--with", "PATH", "Also sends a secret, a cache or a path from elsewhere, read-only"),
  OUT("--out", "PATTERN", "Brings back what matches even from a cache, such as target/*.jar"),
  FRESH("--fresh", "", "Gives it an empty workspace and home, which are thrown away afterwards"),
  GIT_HISTORY("--git-history", "", "Also sends the branches and the files of earlier commits"),
  KEEP("--keep", "PATH", "Saves this folder every five minutes, for a new start elsewhere"),
  PORT("--port", "[HERE:]PORT", "Forwards this port from localhost to the run, while it runs"),
  LIVE("--live", "PATH", "Brings this file or folder back as it is written"),
  DRY_RUN("--dry-run", "", "Lists the files that would go, and why the others would not"),
  ENV("--env", "NAME[=VALUE]", "Passes a variable; without a value, the one that it has here"),
  RETRIES("--retries", "N", "Starts a command that fails again, up to N times"),
  TIMEOUT("--timeout", "TIME", "Gives up after this time, such as 90s, 5m, 2h or 3d"),
  AFTER("--after", "RUN", "Starts when that run has succeeded and its files are here"),
  ONCE("--once", "NAME", "Starts no second run of this name"),
  YES("-y --yes", "", "Sends a large project without asking, and accepts unusual paths and braces"),
  TTY("-t -tt --tty", "", "Gives the command a terminal, although input or output is none here"),
  NO_TTY("-T --no-tty", "", "Gives the command no terminal"),
  PEER("--peer", "", "Prints the log of this machine's peer instead"),
  FOLLOW("-f --follow", "", "Follows the output until the run ends"),
  WAIT_TIMEOUT("--timeout", "TIME", "Returns with exit code 75 after this time; the runs go on"),
  ALL("-a --all", "", "Lists all runs, not only the open and the latest ones"),
  ALL_PROJECTS("-a --all", "", "Removes those of all your projects, and your home directory there"),
  LENT("--lent", "", "Removes what all borrowers have on this machine instead"),
  TO("--to", "MACHINE", "Lends to this machine, too"),
  READ("--read", "PATH", "Lets commands read this file or folder, too"),
  NO_SANDBOX("--no-sandbox", "", "Lets commands do all that you can, as SSH does"),
  OFF("--off", "", "Takes back what is named; with lend and no name, all that is lent");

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
