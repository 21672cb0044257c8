package io.grapevine.cli.commands;

import java.util.List;

/**
 * The options of the commands of the service; {@link ServiceCommand} says which has which. All
 * commands, also those of features, have {@link #JSON}.
 */
enum ServiceOption implements Option {
  MINE(
      "--mine",
      "For a machine of your own: your machines lend to each other, and trust each other"),
  YES("-y --yes", "Agrees without asking that your other machines may run commands here"),
  SELF_TEST(
      "--self-test", "Tries what running commands needs on this machine, and prints a report"),
  END_PAUSE("--off", "Ends the pause now"),
  DELETE("-y --yes", "Agrees without asking that the keys, jobs and results are deleted"),
  FOREGROUND("--foreground", "Runs the peer in this terminal, with the settings that are kept"),
  BACKGROUND("--background", "Starts the peer as a service, even without a terminal"),
  JSON("--json", "Prints JSON objects for programs, one on each line of the standard output");

  private final String spellings;
  private final String summary;

  ServiceOption(String spellings, String summary) {
    this.spellings = spellings;
    this.summary = summary;
  }

  @Override
  public List<String> spellings() {
    return List.of(spellings.split(" "));
  }

  @Override
  public String value() {
    return "";
  }

  @Override
  public String summary() {
    return summary;
  }
}
