package io.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A package grows by a decision, and the table keeps the reason for it. */
class LineBudgetTest {
  private static final Path SOURCES = Path.of("src/main/java/io/grapevine");

  /**
   * Lines as {@code wc -l} counts them, with the packages below. The rows of a package add up: a
   * raise is a new row at the end. When code goes, lower its row.
   */
  private static final String BUDGETS =
      """
      cli             1700  the command: one table for parsing, help and completion; its installation
      config          2700  settings, and a peer from its parts
      coordination    5600  the service for clients, the ports, the event loop
      coordination    5570  the service for clients, the ports, the event loop
      doctor           400  findings for operators
      files            900  blocks, blobs, and their store
      job             2800  the values that all share
      ledger           400  signed outcomes and totals
      libp2p         17150  a network stack of its own, from Noise to gossip
      libp2p           250  large transfers fill a gigabit link without the second compiler
      limits           200  memory, waits, rates
      membership       750  who belongs to the private network
      network         5900  messages and streams between peers
      network          700  trees of files move between peers, and workers trade their blocks
      observability   1400  meters, log lines, traces
      rest            8290  the front doors
      scheduler       6100  all jobs and batches of a requester
      storage         3950  jobs, results and ledger in two databases
      work           10700  the interface of work types, its runner, four built-in types
      worker          2300  bids, slots, kept results
      work            2550  commands of other machines run here, in a sandbox
      rest             150  the owner lends the machine, and commands need a right
      storage          150  secrets leave the database when their job is over
      work             100  secrets in payloads are hidden
      network          200  checkpoints of commands go to their requesters
      files             50  checkpoints of commands
      config           100  the work type for commands
      coordination      50  programs of the same user cannot pose as a peer
      work             700  crawls that read large sitemaps whole, come to an end, and say what they left out
      limits           200  the pace of an endpoint or a site is learned
      job              100  an item's result can say that it met a limit
      scheduler        300  limits use no attempts, and a loss does not fail the items beside it
      work             200  endpoints and sites report their limits, and a share ends when an item hangs
      worker            50  items that hang leave room for the others
      network         1750  idempotency keys hold at any peer, and jobs move to an heir
      storage          500  a hand-over has one outcome, whatever crashes
      coordination     400  the ports for keys and hand-overs
      rest             300  any peer answers a repeated request, and for a job that has moved
      job              100  files are named by their content
      files           2000  folders as trees: scanned, synced and merged without leaving them
      rest            1000  files go up and down, and the streams of a command pass live
      cli              550  files move block by block, and streams go on after a break
      network          150  the streams of a command travel between worker and requester
      work             300  followers read the output of a run, and its input arrives once
      coordination      50  a machine's own commands are no foreign load
      work              50  short commands cost less, and leave no folder behind
      coordination      70  the port for the streams of a run
      worker           300  processors, memory and GPUs are counted, and long attempts survive a restart
      job               50  the receipts of large results are made quickly
      libp2p            50  a dial at old addresses does not fail a caller that has new ones
      scheduler         50  an overloaded worker keeps its jobs
      scheduler        100  patience with the workers of long jobs, and after sleep
      storage          100  long attempts survive a restart
      coordination      50  long attempts survive a restart
      work             100  long attempts survive a restart
      libp2p          2000  machines behind NAT meet: relays, hole punching, port mapping, changed addresses
      network           50  how each peer is reached; streams move to a direct connection
      job              150  the trees that a job names are found
      network           50  large results take turns on a connection
      network          100  finished items survive their worker
      work             150  finished items survive their worker
      network          100  a result arrives with its files, and a job is handed over with them
      coordination     250  the files of a job are where it needs them
      job              150  payloads and results may have any size
      coordination     200  large payloads and results pass through files, not through the heap
      limits           100  one budget for all that is parsed on the heap
      storage          300  large payloads and results are stored in parts
      rest             150  a job of any size is read as a stream
      rest              50  a peer serves the Python package that fits it
      work             250  a schema checks a large payload without loading it
      cli             2900  run with files, sweeps, retry, lend, and files that come back by themselves
      files             50  a peer knows from where each block came, so a digest alone gets no file
      rest             350  requests for models outlast restarts and silence; Anthropic's calls and audio
      work             350  a hung model server is left, and one model has many names
      config            50  aliases of models
      doctor           550  firewalls, NATs, changed addresses, failed joins and hung servers are named
      network          150  large payloads and results continue after a break
      config            50  commands go only to machines that are trusted
      work             100  commands go only to machines that are trusted
      rest             150  tokens are counted and limited
      work              50  a machine pulls models for others
      config            50  free memory is measured
      limits            50  slow downloads leave memory to other clients
      network           50  large payloads and results move in blocks, and a payload only once
      rest             150  the peer says why a run has no machine, in place of each client
      files             50  caches for the blocks of payloads and results
      """;

  @ParameterizedTest
  @MethodSource("packages")
  void packageStaysWithinItsBudget(String name) throws IOException {
    long lines = linesOf(name);
    long budget = budgetOf(name);

    assertThat(lines)
        .withFailMessage(
            """
            The package %s has %d lines, and its budget is %d. Look for something that can go. \
            If the lines are worth it, add a row to BUDGETS in LineBudgetTest:
              %s  %d  <what users get for them>\
            """,
            name, lines, budget, name, Math.ceilDiv(lines - budget, 50) * 50)
        .isLessThanOrEqualTo(budget);
  }

  static List<String> packages() throws IOException {
    try (Stream<Path> folders = Files.list(SOURCES)) {
      return folders.filter(Files::isDirectory).map(it -> it.getFileName().toString()).toList();
    }
  }

  private static long budgetOf(String name) {
    long budget = 0;
    for (String row : BUDGETS.lines().toList()) {
      assertThat(row).as("a row has a package, lines and a reason").matches("\\w+ +\\d+ +\\w.*");
      String[] cells = row.split(" +", 3);
      if (cells[0].equals(name)) {
        budget += Long.parseLong(cells[1]);
      }
    }
    return budget;
  }

  private static long linesOf(String name) throws IOException {
    long lines = 0;
    try (Stream<Path> files = Files.walk(SOURCES.resolve(name))) {
      for (Path file : files.filter(it -> it.toString().endsWith(".java")).toList()) {
        lines += Files.readAllLines(file).size();
      }
    }
    return lines;
  }
}
