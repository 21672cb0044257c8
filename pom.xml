<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.1.2</version>
    <relativePath/>
  </parent>

  <groupId>io.grapevine</groupId>
  <artifactId>grapevine</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <name>Grapevine</name>
  <description>Coordinates work between peers by gossip: offers, bids, awards and outcomes over libp2p.</description>
  <licenses><license><name>Apache-2.0</name><url>https://www.apache.org/licenses/LICENSE-2.0.txt</url></license></licenses>

  <properties>
    <java.version>25</java.version>
    <start-class>io.grapevine.Launcher</start-class>
    <project.build.outputTimestamp>2026-11-23T00:00:00Z</project.build.outputTimestamp>
    <!-- Spring Boot manages 11.0.27, which has known vulnerabilities such as CVE-2026-117517. -->
    <tomcat.version>11.0.29</tomcat.version>
    <!-- Test classes that run at once, each in its own JVM. -->
    <forkCount>2</forkCount>
    <!-- These halve the processor time of a JVM that lives for minutes at most. Only Linux knows the large pages. -->
    <quickJvm>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off</quickJvm>
    <!-- Older versions load the tests in Maven's own JVM to share them out, which fails if that Java is older than 25. -->
    <maven-surefire-plugin.version>3.6.1</maven-surefire-plugin.version>
    <!-- Files that are in target/grapevine.jar and not in the plain jar: settings and start-up hooks, and content. -->
    <service.settings>application*.yaml,META-INF/spring.factories,META-INF/spring/*ManagementContext*</service.settings>
    <service.content>static/**,python/**,META-INF/build-info.properties,META-INF/sbom/**</service.content>
    <maven-failsafe-plugin.version>${maven-surefire-plugin.version}</maven-failsafe-plugin.version>
    <!-- Tests measure the live heap, so a full collection must leave no garbage. The export lets them count virtual threads. -->
    <testJvm>${quickJvm} -XX:ReservedCodeCacheSize=200m -XX:SweeperThreshold=100 -XX:MarkSweepDeadRatio=0 -XX:MetaspaceSize=256m
      --enable-native-access=ALL-UNNAMED --add-exports=java.base/jdk.internal.vm=ALL-UNNAMED</testJvm>
    <!-- The library of which the shade plugin keeps only a few classes. -->
    <trimmedCrypto>org.bouncycastle:bcprov-jdk18on</trimmedCrypto>
    <!-- The quick set, as expressions of JUnit tags: docs/develop/tests.md. The profiles full and rest choose other sets. -->
    <unitTests>quick | !slow</unitTests>
    <integrationTests>quick</integrationTests>
    <testReports>${project.build.directory}</testReports>
    <spotlessPhase>none</spotlessPhase>
    <spotlessGoal>check</spotlessGoal>
  </properties>

  <!--
    The main artifact is a library for Spring Boot applications: docs/use/spring-boot.md. What only the service or a feature needs
    is optional, and so is everything that changes an application by being on its class path. target/grapevine.jar has it all.
  -->
  <dependencies>
    <!-- The peer: settings, JSON, meters -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId></dependency>
    <dependency><groupId>org.hibernate.validator</groupId><artifactId>hibernate-validator</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>

    <!-- HTTP. No library here logs with Log4j, and its bridge slows each start. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-validation</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-security-oauth2-resource-server</artifactId><optional>true</optional></dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-logging</artifactId><optional>true</optional>
      <exclusions><exclusion><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-to-slf4j</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.springdoc</groupId><artifactId>springdoc-openapi-starter-webmvc-ui</artifactId><version>3.1.1</version><optional>true</optional></dependency>

    <!-- Metrics and traces. The JDK's HTTP client sends the traces, which saves OkHttp and Kotlin. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-micrometer-tracing-opentelemetry</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-tracing-bridge-otel</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-sender-jdk</artifactId><optional>true</optional></dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-otlp</artifactId><optional>true</optional>
      <exclusions><exclusion><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-sender-okhttp</artifactId></exclusion></exclusions>
    </dependency>

    <!-- Network: signatures, multicast DNS, messages, HTTP between peers -->
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>1.87</version></dependency>
    <dependency><groupId>org.jmdns</groupId><artifactId>jmdns</artifactId><version>3.6.5</version></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>org.apache.httpcomponents.core5</groupId><artifactId>httpcore5</artifactId></dependency>

    <!-- Storage -->
    <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-database-postgresql</artifactId></dependency>

    <!-- Signatures of callbacks, by the reference library of Standard Webhooks -->
    <dependency><groupId>com.standardwebhooks</groupId><artifactId>standardwebhooks</artifactId><version>1.3.0</version><optional>true</optional></dependency>

    <!-- Work types: payload schemas, HTTP calls to a checked address, HTML, character sets, PDF, Zstandard, Brotli, robots.txt -->
    <dependency>
      <groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>3.0.9</version>
      <!-- With it, Spring MVC would read and write YAML in every controller of an application. -->
      <exclusions><exclusion><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.apache.httpcomponents.client5</groupId><artifactId>httpclient5</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.jsoup</groupId><artifactId>jsoup</artifactId><version>1.24.1</version><optional>true</optional></dependency>
    <dependency><groupId>com.github.albfernandez</groupId><artifactId>juniversalchardet</artifactId><version>2.5.0</version><optional>true</optional></dependency>
    <dependency><groupId>org.apache.pdfbox</groupId><artifactId>pdfbox</artifactId><version>3.0.7</version><optional>true</optional></dependency>
    <dependency><groupId>io.airlift</groupId><artifactId>aircompressor</artifactId><version>2.0.3</version><optional>true</optional></dependency>
    <dependency><groupId>org.brotli</groupId><artifactId>dec</artifactId><version>0.1.2</version><optional>true</optional></dependency>
    <dependency>
      <groupId>com.github.crawler-commons</groupId><artifactId>crawler-commons</artifactId><version>1.6</version><optional>true</optional>
      <exclusions><exclusion><groupId>commons-io</groupId><artifactId>commons-io</artifactId></exclusion></exclusions>
    </dependency>

    <!-- Tests. None uses Mockito, whose agent slows each JVM. The last two review the sources: see SourceReviewTest. -->
    <dependency>
      <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope>
      <exclusions><exclusion><groupId>org.mockito</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><version>1.5.0</version><scope>test</scope></dependency>
    <dependency><groupId>org.cryptomator</groupId><artifactId>jfuse</artifactId><version>0.7.3</version><scope>test</scope></dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>2.52.0</version><scope>test</scope></dependency>
    <dependency><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>0.14.3</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>grapevine-plain</finalName>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <!-- A feature is one folder, so its page modules and schemas are beside its classes. -->
      <resource><directory>src/main/java</directory><excludes><exclude>**/*.java</exclude></excludes></resource>
      <resource><directory>openapi</directory><targetPath>io/grapevine/rest</targetPath></resource>
      <resource>
        <directory>src/main/python</directory><targetPath>python</targetPath>
        <includes><include>pyproject.toml</include><include>grapevine/*</include></includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-toolchains-plugin</artifactId><version>3.2.0</version>
        <configuration><version>[25,)</version><useJdk>Never</useJdk></configuration>
        <executions>
          <execution>
            <!-- Maven prints this id if it finds no such JDK. -->
            <id>needs an installed JDK 25 or newer: install one, or point JAVA_HOME at it</id>
            <goals><goal>select-jdk-toolchain</goal></goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId>
        <!-- Without the gRPC generator of the parent. -->
        <configuration><plugins combine.self="override"/></configuration>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <fork>true</fork><showWarnings>false</showWarnings>
          <compilerArgs>-J-XX:TieredStopAtLevel=1,-J-XX:+UseSerialGC,-J-Xms1g,-J-XX:+IgnoreUnrecognizedVMOptions,-J-XX:+UseTransparentHugePages</compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <annotationProcessorPaths>
                <path><groupId>org.springframework.boot</groupId><artifactId>spring-boot-configuration-processor</artifactId></path>
              </annotationProcessorPaths>
            </configuration>
          </execution>
          <execution>
            <!-- The one class that an old Java can read. It says which Java is needed. -->
            <id>launcher</id><goals><goal>compile</goal></goals>
            <configuration><compileSourceRoots>${project.basedir}/src/main/java8</compileSourceRoots><release>8</release><proc>none</proc></configuration>
          </execution>
          <!-- One phase later than usual, so that spring-boot:run compiles no tests. -->
          <execution><id>default-testCompile</id><phase>process-test-classes</phase></execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <groups>${unitTests}</groups><argLine>${testJvm}</argLine>
          <reportsDirectory>${testReports}/surefire-reports</reportsDirectory><redirectTestOutputToFile>true</redirectTestOutputToFile>
          <includes><include>**/*Test.java</include></includes>
          <!-- The longest classes are in the first packages. -->
          <runOrder>alphabetical</runOrder>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <groups>${integrationTests}</groups><argLine>${testJvm}</argLine>
          <reportsDirectory>${testReports}/failsafe-reports</reportsDirectory><redirectTestOutputToFile>true</redirectTestOutputToFile>
          <summaryFile>${testReports}/failsafe-reports/failsafe-summary.xml</summaryFile>
          <includes><include>**/*IT.java</include></includes>
          <runOrder>alphabetical</runOrder>
          <skipTests>${skipTests}</skipTests>
          <systemPropertyVariables><grapevine.test.jar>${project.build.directory}/grapevine.jar</grapevine.test.jar></systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/**/*.java</include></includes>
            <excludes><exclude>**/node_modules/**</exclude></excludes>
            <!-- This release of Spotless fails with 1.37.0. -->
            <googleJavaFormat><version>1.36.1</version><reflowLongStrings>true</reflowLongStrings><reorderImports>true</reorderImports></googleJavaFormat>
          </java>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId>
        <configuration>
          <profiles>local</profiles>
          <jvmArguments>"@${project.basedir}/src/main/resources/io/grapevine/cli/options" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED</jvmArguments>
        </configuration>
        <executions>
          <execution><goals><goal>build-info</goal></goals></execution>
          <!-- The jar is flat: Java loads classes from nested jars slowly, and keeps none of them in an AOT cache. -->
          <execution><id>repackage</id><phase>none</phase></execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- The version in the manifest also changes with files that are not in the plain jar. -->
          <forceCreation>true</forceCreation>
          <archive>
            <manifestFile>${project.build.directory}/version.mf</manifestFile>
            <!-- For SQLite's driver. -->
            <manifestEntries><Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access></manifestEntries>
          </archive>
        </configuration>
        <executions>
          <execution>
            <!-- The plain jar has nothing that Spring Boot would take for the application's own. Tests build against it, so it comes early. -->
            <id>default-jar</id><phase>process-test-classes</phase>
            <configuration><excludes>${service.settings},${service.content}</excludes></configuration>
          </execution>
          <execution>
            <!-- The rest, which goes into target/grapevine.jar. -->
            <id>service</id><phase>package</phase><goals><goal>jar</goal></goals>
            <configuration>
              <classifier>service</classifier><attach>false</attach><outputDirectory>${project.build.directory}/service</outputDirectory>
              <includes>${service.settings},${service.content}</includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <configuration>
              <!-- The plain jar and this pom stay the ones that are installed. -->
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <outputFile>${project.build.directory}/grapevine.jar</outputFile>
              <extraJars>${project.build.directory}/service/${project.build.finalName}-service.jar</extraJars>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>**/module-info.class,**/OSGI-INF/**,%regex[META-INF/(.*[.](SF|DSA|RSA)|DEPENDENCIES|INDEX.LIST|spring.tooling|spring-devtools.properties|web-fragment.xml)]</excludes>
                </filter>
                <!-- PackagedJarIT checks that these two filters keep all that is used. -->
                <filter>
                  <artifact>org.xerial:sqlite-jdbc</artifact>
                  <excludes>%regex[org/sqlite/native/(FreeBSD|Windows/armv7|[^/]+/(x86|arm|armv6|ppc64|riscv64))/.*]</excludes>
                </filter>
                <filter>
                  <!-- What Ed25519, X25519 and XSalsa20 refer to. The JDK has no XSalsa20, and its Ed25519 is several times slower. -->
                  <artifact>${trimmedCrypto}</artifact>
                  <includes>
                    <include>META-INF/LICENSE.md</include>
                    <include>%regex[(META-INF/versions/[0-9]+/)?org/bouncycastle/(asn1|asn1/x9|crypto|crypto/(constraints|params)|math|math/(ec|ec/(endo|rfc.*)|field|raw)|util|util/(encoders|io))/[^/]+]</include>
                    <include>%regex[org/bouncycastle/crypto/(digests|engines)/((Encodable|Keccak|Long|SHA512|SHAKE)Digest|X?Salsa20Engine|Utils).*]</include>
                  </includes>
                </filter>
              </filters>
              <transformers combine.children="append">
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/spring-autoconfigure-metadata.properties</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/LICENSE</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/LICENSE.md</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/LICENSE.txt</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/NOTICE</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/NOTICE.md</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/NOTICE.txt</resource></transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/COPYRIGHT</resource></transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.6.4</version>
        <configuration><executable>java</executable></configuration>
        <executions>
          <execution>
            <id>version</id><phase>process-classes</phase><goals><goal>exec</goal></goals>
            <configuration>
              <commandlineArgs>${quickJvm} src/build/java/WriteVersion.java ${project.version} "${project.build.directory}/version.mf"</commandlineArgs>
            </configuration>
          </execution>
          <execution>
            <!-- It needs target/grapevine.jar, so this plugin must follow the shade plugin. -->
            <id>wheel</id><phase>package</phase><goals><goal>exec</goal></goals>
            <configuration>
              <commandlineArgs>-XX:+UseSerialGC -classpath "${project.build.directory}/grapevine.jar" src/build/java/BuildWheel.java</commandlineArgs>
            </configuration>
          </execution>
          <execution>
            <!-- Spotless knows no toolchains, and an older JDK cannot parse our sources. So a second Maven runs it on the JDK that compiles them. -->
            <id>spotless</id><phase>${spotlessPhase}</phase><goals><goal>exec</goal></goals>
            <configuration>
              <commandlineArgs>${quickJvm} --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -classpath "${maven.home}/boot/*"
                "-Dmaven.home=${maven.home}" "-Dclassworlds.conf=${maven.home}/bin/m2.conf" "-Dmaven.multiModuleProjectDirectory=${project.basedir}"
                org.codehaus.plexus.classworlds.launcher.Launcher -B -ntp "-Dmaven.repo.local=${settings.localRepository}" spotless:${spotlessGoal}</commandlineArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId>
        <executions><execution><phase>prepare-package</phase></execution></executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- ./mvnw verify -Pfull: all tests, Error Prone and the check of the format. Many slow tests mostly wait, so more run at once. -->
      <id>full</id>
      <properties><unitTests/><integrationTests/><forkCount>4</forkCount><spotlessPhase>validate</spotlessPhase></properties>
    </profile>
    <profile>
      <!-- What full has beyond the quick set. .ci/run calls the goals directly, after ./mvnw verify has built everything. -->
      <id>rest</id>
      <properties>
        <unitTests>slow &amp; !quick</unitTests><integrationTests>!quick</integrationTests><forkCount>4</forkCount>
        <testReports>${project.build.directory}/rest</testReports>
      </properties>
    </profile>
    <profile>
      <!-- A test that is named runs whatever its set, and no other test runs. -->
      <id>named-test</id>
      <activation><property><name>test</name></property></activation>
      <properties><unitTests/><skipITs>true</skipITs></properties>
    </profile>
    <profile>
      <id>named-integration-test</id>
      <activation><property><name>it.test</name></property></activation>
      <properties><integrationTests/></properties>
      <build><plugins><plugin><artifactId>maven-surefire-plugin</artifactId><configuration><skipTests>true</skipTests></configuration></plugin></plugins></build>
    </profile>
    <profile>
      <!-- ./mvnw -Pformat formats the sources. It is spotless:apply, also where Maven itself runs on an older Java. -->
      <id>format</id>
      <properties><spotlessPhase>validate</spotlessPhase><spotlessGoal>apply</spotlessGoal></properties>
      <build><defaultGoal>validate</defaultGoal></build>
    </profile>
    <profile>
      <!-- Runs a main class of the tests: docs/develop/benchmarks.md, docs/develop/fuzzing.md -->
      <id>benchmark</id>
      <properties>
        <benchmark>ServiceBenchmark</benchmark>
        <benchmark.class>io.grapevine.benchmark.${benchmark}</benchmark.class>
        <benchmark.options/>
        <skipTests>true</skipTests>
      </properties>
      <dependencies>
        <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>0.30.0</version><scope>test</scope></dependency>
      </dependencies>
      <build>
        <defaultGoal>package exec:exec@benchmark</defaultGoal>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>benchmark</id>
                <configuration>
                  <classpathScope>test</classpathScope>
                  <commandlineArgs>-Xmx3g "-Dbenchmark.jar=${project.build.directory}/grapevine.jar" --enable-native-access=ALL-UNNAMED
                    -classpath %classpath ${benchmark.class} ${benchmark.options}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The adapter for upstream jvm-libp2p, which is not on Maven Central: docs/develop/jvm-libp2p.md -->
      <id>jvm-libp2p</id>
      <!-- The library loads the security provider of Bouncy Castle, which needs all of its classes. -->
      <properties><trimmedCrypto>none:none</trimmedCrypto></properties>
      <repositories>
        <repository><id>libp2p-jvm-libp2p</id><url>https://dl.cloudsmith.io/public/libp2p/jvm-libp2p/maven/</url></repository>
        <repository><id>jitpack</id><url>https://jitpack.io</url></repository>
        <repository><id>consensys</id><url>https://artifacts.consensys.net/public/maven/maven/</url></repository>
      </repositories>
      <dependencies>
        <dependency><groupId>io.libp2p</groupId><artifactId>jvm-libp2p</artifactId><version>1.3.5-RELEASE</version></dependency>
        <dependency><groupId>org.jetbrains.kotlin</groupId><artifactId>kotlin-stdlib</artifactId></dependency>
      </dependencies>
      <build>
        <directory>${project.basedir}/target/jvm-libp2p</directory>
        <testResources>
          <testResource><directory>src/test/resources</directory></testResource>
          <testResource><directory>src/jvm-libp2p/test/resources</directory></testResource>
        </testResources>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution><id>main</id><goals><goal>add-source</goal></goals><configuration><sources>src/jvm-libp2p/java</sources></configuration></execution>
              <execution>
                <id>resources</id><goals><goal>add-resource</goal></goals>
                <configuration><resources><resource><directory>src/jvm-libp2p/resources</directory></resource></resources></configuration>
              </execution>
              <execution><id>test</id><goals><goal>add-test-source</goal></goals><configuration><sources>src/jvm-libp2p/test/java</sources></configuration></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
