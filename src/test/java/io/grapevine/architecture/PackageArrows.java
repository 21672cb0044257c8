package io.grapevine.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.core.ParameterizedTypeReference;

/**
 * The allowed arrows between packages, which are finer than those between the Maven modules.
 * Everything that is not listed here fails the build. So does a package that is named here and has
 * no classes.
 */
class PackageArrows {
  private static final String BASE = "io.grapevine.";
  private static final Set<String> NAMED = new TreeSet<>();

  private static final Set<String> CORES =
      Set.of("job", "scheduler", "worker", "ledger", "membership");

  /** The interface of work types, without the packages below it. */
  private static final String WORK = BASE + "work";

  /** Spring's helpers for files and lazy values, which need no application context. */
  private static final String SPRING_UTILITIES = "org.springframework.util";

  private static final String[] BUILT_IN_WORK = {named("llm"), named("scraper")};

  private static final String[] HTTP_WORK = {
    WORK, "job", "work.http", "org.apache.hc", "tools.jackson", "org.slf4j"
  };
  private static final String[] VALUES = {
    "libp2p.multiformats", "libp2p.wire", "com.google.protobuf", "libp2p.peer", "libp2p.identity"
  };
  private static final String[] STACK = {
    "libp2p.multiformats",
    "libp2p.wire",
    "com.google.protobuf",
    "libp2p.peer",
    "libp2p.identity",
    "libp2p.multistream",
    "libp2p.noise",
    "libp2p.pnet",
    "libp2p.yamux",
    "libp2p.resources",
    "libp2p.transport",
    "libp2p.host"
  };

  @ArchTest static final ArchRule multiformatsDependOnlyOnTheJdk = only("libp2p.multiformats");

  @ArchTest
  static final ArchRule wireDependsOnlyOnMultiformatsAndProtobuf =
      only("libp2p.wire", "libp2p.multiformats", "com.google.protobuf");

  @ArchTest
  static final ArchRule peerDependsOnlyOnMultiformats = only("libp2p.peer", "libp2p.multiformats");

  @ArchTest
  static final ArchRule identityDependsOnlyOnEncodingsPeerAndBouncyCastle =
      only(
          "libp2p.identity",
          "libp2p.multiformats",
          "libp2p.wire",
          "com.google.protobuf",
          "libp2p.peer",
          "org.bouncycastle");

  @ArchTest
  static final ArchRule multistreamDependsOnlyOnValueTypes = only("libp2p.multistream", VALUES);

  @ArchTest
  static final ArchRule noiseDependsOnlyOnValueTypesAndBouncyCastle =
      only("libp2p.noise", with(VALUES, "org.bouncycastle"));

  @ArchTest
  static final ArchRule pnetDependsOnlyOnValueTypesAndBouncyCastle =
      only("libp2p.pnet", with(VALUES, "org.bouncycastle"));

  @ArchTest static final ArchRule yamuxDependsOnlyOnValueTypes = only("libp2p.yamux", VALUES);

  @ArchTest
  static final ArchRule resourcesDependOnlyOnPeerAndMultiformats =
      only("libp2p.resources", "libp2p.peer", "libp2p.multiformats");

  @ArchTest static final ArchRule gossipDependsOnlyOnValueTypes = only("libp2p.gossip", VALUES);

  @ArchTest
  static final ArchRule transportDependsOnlyOnTheConnectionStack =
      only("libp2p.transport", with(STACK, "org.slf4j", "com.sun.management"));

  @ArchTest
  static final ArchRule hostDependsOnlyOnTheConnectionStack =
      only("libp2p.host", with(STACK, "org.slf4j"));

  @ArchTest
  static final ArchRule discoveryDependsOnlyOnTheConnectionStackAndDnsLibraries =
      only("libp2p.discovery", with(STACK, "org.slf4j", "javax.jmdns", "javax.naming"));

  @ArchTest
  static final ArchRule pubsubDependsOnlyOnTheConnectionStackAndGossip =
      only("libp2p.pubsub", with(STACK, "libp2p.gossip", "org.slf4j"));

  @ArchTest static final ArchRule limitsDependOnlyOnTheJdk = only("limits");
  @ArchTest static final ArchRule osDependsOnlyOnTheJdk = only("os");

  @ArchTest
  static final ArchRule jobDependsOnlyOnPeerAndJacksonCore =
      only("job", "libp2p.peer", "tools.jackson.core");

  /** Applications compile against this package, so all that it mentions has to stay as it is. */
  @ArchTest
  static final ArchRule clientMentionsNoInternalType =
      classes()
          .that()
          .resideInAPackage(named("client"))
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(
                      named("client"),
                      "java..",
                      "org.jspecify..",
                      "com.fasterxml.jackson.annotation..")
                  .or(type(ParameterizedTypeReference.class))
                  .or(type(Qualifier.class)));

  /** The service is on its class path only while it is compiled. */
  @ArchTest
  static final ArchRule dashboardDependsOnlyOnSettingsFilesAndSpring =
      only("dashboard", "starter.settings", "files", "org.springframework");

  @ArchTest
  static final ArchRule filesDependOnlyOnJobWorkerPeerIdentityAndTheTextReader =
      only(
          "files",
          "job",
          "worker",
          "libp2p.peer",
          "libp2p.identity",
          SPRING_UTILITIES,
          "org.yaml.snakeyaml.reader",
          "org.slf4j");

  @ArchTest
  static final ArchRule ledgerDependsOnlyOnJobAndPeer = only("ledger", "job", "libp2p.peer");

  @ArchTest
  static final ArchRule schedulerDependsOnlyOnJobAndPeer = only("scheduler", "job", "libp2p.peer");

  @ArchTest
  static final ArchRule workerDependsOnlyOnJobAndPeer = only("worker", "job", "libp2p.peer");

  @ArchTest
  static final ArchRule coordinationDependsOnlyOnTheCorePackagesAndTheWorkApi =
      only(
          "coordination",
          WORK,
          "job",
          "scheduler",
          "worker",
          "ledger",
          "libp2p.peer",
          "libp2p.identity",
          SPRING_UTILITIES,
          "org.slf4j",
          "com.sun.management",
          "org.springframework.scheduling.support",
          "tools.jackson",
          "com.fasterxml.jackson.annotation");

  @ArchTest
  static final ArchRule coordinationKnowsOnlyTheCodeVersionOfWorkTypes =
      noClasses()
          .that()
          .resideInAPackage(named("coordination"))
          .should()
          .dependOnClassesThat(resideInAPackage(WORK).and(not(simpleName("RunningCode"))));

  @ArchTest
  static final ArchRule coordinationHasJsonOnlyForHistoriesChildrenFilesAndFingerprints =
      noClasses()
          .that()
          .resideInAPackage(named("coordination"))
          .and()
          .resideOutsideOfPackage(named("coordination.store"))
          .and()
          .haveNameNotMatching(".*[.](ChildList|FilePlaces|JobRequest|JoinedResults)([$].*)?")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("..jackson..");

  @ArchTest
  static final ArchRule onlyTheConfigurationSeesTheRunningPeer =
      noClasses()
          .that()
          .resideOutsideOfPackages(named("coordination.peer"), named("starter"), named("service"))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(named("coordination.peer"));

  @ArchTest
  static final ArchRule networkIsAnAdapterOnLibp2p =
      only(
          "network",
          with(
              STACK,
              "libp2p.pubsub",
              "libp2p.discovery",
              "coordination",
              "ledger",
              "scheduler",
              "worker",
              "job",
              "membership",
              "com.google.protobuf",
              "tools.jackson",
              "org.apache.hc",
              SPRING_UTILITIES,
              "org.slf4j"));

  @ArchTest
  static final ArchRule membershipDependsOnlyOnJobAndLibp2pKeyTypes =
      only(
          "membership",
          "job",
          "libp2p.peer",
          "libp2p.identity",
          "libp2p.pnet",
          "libp2p.multiformats");

  @ArchTest
  static final ArchRule workApiDependsOnlyOnJobFilesAndPeer =
      classes()
          .that()
          .resideInAPackage(WORK)
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              WORK,
              named("job"),
              named("files"),
              named("libp2p.peer"),
              "java..",
              "tools.jackson..",
              "org.jspecify..");

  @ArchTest
  static final ArchRule runnerIsAnAdapterOnHandlers =
      only(
          "work.runner",
          WORK,
          "libp2p.peer",
          "coordination",
          "worker",
          "job",
          "libp2p.peer",
          "com.networknt",
          "tools.jackson",
          SPRING_UTILITIES,
          "org.slf4j");

  @ArchTest
  static final ArchRule echoHandlerDependsOnlyOnTheWorkApiAndJob = only("work.echo", WORK, "job");

  @ArchTest
  static final ArchRule httpHandlerDependsOnlyOnTheWorkApiCoordinationAndHttpLibraries =
      only(
          "work.http",
          with(
              HTTP_WORK,
              "coordination",
              "okhttp3",
              "org.apache.tomcat.util.http.fileupload",
              "org.springframework.http",
              "org.springframework.web.util",
              SPRING_UTILITIES,
              "libp2p.peer",
              "libp2p.multiformats",
              "libp2p.resources"));

  @ArchTest
  static final ArchRule llmAndScraperUseOnlyWorkHttpOfTheModuleService =
      noClasses()
          .that()
          .resideInAnyPackage(BUILT_IN_WORK)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              named("rest"), named("service"), named("callback"), named("work.command"));

  @ArchTest
  static final ArchRule commandHandlerDependsOnlyOnTheWorkApiJobAndCoordination =
      only("work.command", WORK, "job", "coordination", "org.slf4j", SPRING_UTILITIES);

  @ArchTest
  static final ArchRule callbacksDependOnlyOnCoordinationAndTheHttpClient =
      only("callback", with(HTTP_WORK, "coordination", "com.standardwebhooks"));

  @ArchTest
  static final ArchRule storageIsAnAdapterOnSql =
      only(
          "storage",
          "coordination",
          "scheduler",
          "worker",
          "ledger",
          "job",
          "libp2p.peer",
          "libp2p.multiformats",
          "javax.sql",
          "org.springframework.core.io",
          "org.springframework.dao",
          "org.springframework.jdbc",
          "com.zaxxer.hikari",
          "org.sqlite",
          "org.postgresql",
          "software.amazon.awssdk",
          "com.fasterxml.jackson",
          "tools.jackson",
          SPRING_UTILITIES,
          "org.slf4j");

  @ArchTest
  static final ArchRule layersOfTheSchedulerUseOnlyThoseBelow =
      layers(
          "scheduler.queue",
          "scheduler",
          "scheduler.market",
          "scheduler.attempt",
          "scheduler.dispatch",
          "scheduler.core");

  @ArchTest
  static final ArchRule onlyTheIntakeInsertsJobs =
      noClasses()
          .that()
          .haveNameNotMatching(".*[.](JobIntake|JobInserts)([$].*)?")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName(BASE + "storage.rows.JobInserts$Row");

  @ArchTest
  static final ArchRule layersOfTheStoreUseOnlyThoseBelow =
      layers(
          "storage.sql",
          "storage.files",
          "storage.rows",
          "storage.upgrade",
          "storage.maintenance",
          "storage.queue",
          "storage.jobs",
          "storage.parents",
          "storage.schedules",
          "storage.backend");

  @ArchTest
  static final ArchRule otherStoresUseNoLayerOfTheJobs =
      noClasses()
          .that()
          .resideInAnyPackage(
              named("storage.ledger"), named("storage.peers"), named("storage.results"))
          .should()
          .dependOnClassesThat(
              resideInAPackage(BASE + "storage.*")
                  .and(
                      not(
                          resideInAnyPackage(
                              named("storage.sql"),
                              named("storage.ledger"),
                              named("storage.peers"),
                              named("storage.results")))));

  @ArchTest
  static final ArchRule layersOfTheStarterUseOnlyThoseBelow =
      layers("starter.payloads", "starter.transactions", "starter.handlers", "starter");

  @ArchTest
  static final ArchRule storageHasJsonOnlyForTheStateOfParentsAndOldPayloads =
      noClasses()
          .that()
          .resideInAPackage(named("storage"))
          .and()
          .haveNameNotMatching(".*[.](ParentState|OldPayloads)")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("..jackson..");

  @ArchTest
  static final ArchRule onlyTheOuterLayersUseSpring =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.grapevine",
              named("rest"),
              named("observability"),
              named("storage"),
              named("work.command"),
              named("work.http"),
              named("starter"),
              named("dashboard"),
              named("service"))
          .and()
          .resideOutsideOfPackages(BUILT_IN_WORK)
          .and()
          // These use Spring's parser or its utilities as a library.
          .haveNameNotMatching(".*[.](Cron|FileFolder|OutgoingAttempt|RunContext)([$].*)?")
          .and()
          // These take Spring's token for a generic type.
          .haveNameNotMatching(".*[.]client[.](JobResult|BatchItemResult)")
          .and()
          // This is a qualifier of beans.
          .doNotHaveSimpleName("GrapevineDataSource")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.springframework..");

  @ArchTest
  static final ArchRule onlyObservabilityAndTheConfigurationKnowMicrometer =
      noClasses()
          .that()
          .resideOutsideOfPackages(named("observability"), named("starter"), named("service"))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.micrometer..");

  /** Commands answer at once only as long as they do not load Spring. */
  @ArchTest
  static final ArchRule commandsRunWithoutSpring =
      noClasses()
          .that()
          .resideInAPackage(named("cli"))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.springframework..", named("starter"), named("service"), named("rest"));

  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices().matching("io.grapevine.(**)").should().beFreeOfCycles();

  @ArchTest
  static void everyNamedPackageHasClasses(JavaClasses all) {
    assertThat(NAMED).allSatisfy(name -> assertThat(all.containPackage(name)).as(name).isTrue());
  }

  /**
   * An interface with one implementation in its own package hides nothing: use the class. A port is
   * implemented in another package, which its own must not know.
   */
  @ArchTest
  static void interfaceWithOneImplementationIsAPort(JavaClasses all) {
    List<String> besideTheirImplementation =
        all.stream()
            .filter(type -> type.isInterface() && !type.reflect().isSealed())
            .filter(type -> !type.isAnnotatedWith(FunctionalInterface.class))
            // Listeners are callbacks of one class.
            .filter(type -> type.isTopLevelClass())
            .filter(type -> type.getAllSubclasses().size() == 1)
            .filter(type -> type.getPackage().getClasses().containsAll(type.getAllSubclasses()))
            .map(JavaClass::getSimpleName)
            .toList();

    assertThat(besideTheirImplementation)
        .as("only the ports that the adapter in src/jvm-libp2p implements a second time")
        .containsExactlyInAnyOrder("Swarm", "Stream", "GossipService");
  }

  /** A package of ours, which has to be there. */
  private static String named(String name) {
    NAMED.add(BASE + name);
    return BASE + name + "..";
  }

  /** No package may use one that is listed after it. Subpackages do not count. */
  private static ArchRule layers(String... fromTheBottom) {
    List<String> all = Stream.of(fromTheBottom).map(name -> BASE + name).toList();
    NAMED.addAll(all);
    List<ArchRule> rules = new ArrayList<>();
    for (int above = 1; above < all.size(); above++) {
      rules.add(
          noClasses()
              .that()
              .resideInAnyPackage(all.subList(0, above).toArray(String[]::new))
              .should()
              .dependOnClassesThat()
              .resideInAPackage(all.get(above)));
    }
    return CompositeArchRule.of(rules);
  }

  private static String[] with(String[] some, String... more) {
    List<String> all = new ArrayList<>(Arrays.asList(some));
    all.addAll(Arrays.asList(more));
    return all.toArray(String[]::new);
  }

  private static ArchRule only(String origin, String... others) {
    List<String> allowed =
        new ArrayList<>(List.of("java..", "javax.crypto..", "javax.net..", "org.jspecify.."));
    allowed.add("com.google.errorprone.annotations..");
    allowed.add(named(origin));
    if (!origin.startsWith("libp2p")) {
      allowed.add(named("limits"));
      if (!CORES.contains(origin)) {
        allowed.add(named("os"));
        allowed.add(named("files"));
      }
    }
    for (String other : others) {
      boolean outside =
          Stream.of("org.", "com.", "tools.", "javax.", "software.", "okhttp3")
              .anyMatch(other::startsWith);
      allowed.add(outside ? other + ".." : other.equals(WORK) ? WORK : named(other));
    }
    return classes()
        .that()
        .resideInAPackage(BASE + origin + "..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(allowed.toArray(String[]::new))
        .as(origin + " sees only " + String.join(", ", others));
  }
}
