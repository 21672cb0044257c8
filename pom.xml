<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>

  <groupId>io.grapevine</groupId>
  <artifactId>grapevine-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Grapevine parent</name>
  <description>Coordinates work between peers by gossip: offers, bids, awards and outcomes over libp2p.</description>
  <licenses><license><name>Apache-2.0</name><url>https://www.apache.org/licenses/LICENSE-2.0.txt</url></license></licenses>

  <!-- A module uses only modules above it. src/README.md is the map. -->
  <modules>
    <module>src/libp2p</module>
    <module>src/protocol</module>
    <module>src/peer</module>
    <module>src/starter</module>
    <module>src/service</module>
    <module>src/dashboard</module>
    <module>src/cli</module>
    <module>src/llm</module>
    <module>src/scraper</module>
    <module>src/app</module>
    <module>src/test</module>
  </modules>

  <properties>
    <java.version>25</java.version>
    <!-- Java's only API for signals is sun.misc.Signal, which JEP 260 keeps available. The compiler's option -XDignore.symbol.file
         stops the warning about it, but works only with source and target in place of release. -->
    <maven.compiler.release/>
    <maven.compiler.source>${java.version}</maven.compiler.source>
    <maven.compiler.target>${java.version}</maven.compiler.target>
    <awssdk.version>2.61.10</awssdk.version>
    <jmdns.version>3.6.6</jmdns.version>
    <record-builder.version>53</record-builder.version>
    <standardwebhooks.version>1.3.0</standardwebhooks.version>
    <project.build.outputTimestamp>2026-11-23T00:00:00Z</project.build.outputTimestamp>
    <!-- Test classes that run at once, each in its own JVM. -->
    <forkCount>2</forkCount>
    <!-- These halve the processor time of a JVM that lives for minutes at most. Only Linux knows the large pages. -->
    <quickJvm>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off</quickJvm>
    <!-- The latest release, which is newer than the one that Spring Boot manages. -->
    <maven-surefire-plugin.version>3.7.0</maven-surefire-plugin.version>
    <maven-failsafe-plugin.version>${maven-surefire-plugin.version}</maven-failsafe-plugin.version>
    <!-- Tests measure the live heap, so a full collection must leave no garbage. The export lets them count virtual threads. -->
    <testJvm>${quickJvm} -XX:ReservedCodeCacheSize=200m -XX:SweeperThreshold=100 -XX:MarkSweepDeadRatio=0 -XX:MetaspaceSize=256m
      --enable-native-access=ALL-UNNAMED --add-exports=java.base/jdk.internal.vm=ALL-UNNAMED @{coverageAgent}</testJvm>
    <coverageAgent/>
    <!-- The quick set, as expressions of JUnit tags: docs/develop/tests.md. The scripts in .ci override them for the other sets. -->
    <unitTests>quick | (!slow &amp; !nightly)</unitTests>
    <integrationTests>quick</integrationTests>
    <!-- The root of the repository, and the folder that gets grapevine.jar. -->
    <root>${maven.multiModuleProjectDirectory}</root>
    <dist>${root}/target</dist>
    <testReports>${root}/target</testReports>
    <!-- The modules that are libraries set this to false. Only they get jars with sources and Javadoc. -->
    <internal>true</internal>
    <!-- The modules that have settings or generated builders switch the annotation processors on. -->
    <maven.compiler.proc>none</maven.compiler.proc>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- No test uses Mockito, whose agent slows each JVM. -->
    <dependency>
      <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope>
      <exclusions>
        <exclusion><groupId>org.mockito</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-to-slf4j</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <!-- Without the filtering of Spring Boot's parent. -->
    <resources><resource><directory>src/main/resources</directory></resource></resources>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <!-- Maven finds the test helpers of another module only if something has run in that module's phase test-compile. -->
          <executions><execution><id>default-testResources</id><phase>test-compile</phase></execution></executions>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <configuration>
            <fork>true</fork><showWarnings>false</showWarnings>
            <compilerArgs>
              <arg>-XDignore.symbol.file</arg>
              <arg>-J-XX:TieredStopAtLevel=1</arg><arg>-J-XX:+UseSerialGC</arg><arg>-J-Xms1g</arg>
              <arg>-J-XX:+IgnoreUnrecognizedVMOptions</arg><arg>-J-XX:+UseTransparentHugePages</arg><arg>-J-Xlog:pagesize=off</arg>
            </compilerArgs>
          </configuration>
          <executions>
            <execution>
              <id>default-compile</id>
              <configuration>
                <annotationProcessorPaths combine.children="append">
                  <path><groupId>org.springframework.boot</groupId><artifactId>spring-boot-configuration-processor</artifactId></path>
                  <path><groupId>io.soabase.record-builder</groupId><artifactId>record-builder-processor</artifactId><version>${record-builder.version}</version></path>
                </annotationProcessorPaths>
              </configuration>
            </execution>
            <!-- One phase later than usual, so that spring-boot:run compiles no tests. -->
            <execution><id>default-testCompile</id><phase>process-test-classes</phase></execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <configuration>
            <groups>${unitTests}</groups><argLine>${testJvm}</argLine>
            <workingDirectory>${root}</workingDirectory><failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <reportsDirectory>${testReports}/surefire-reports</reportsDirectory><redirectTestOutputToFile>true</redirectTestOutputToFile>
            <includes><include>**/*Test.java</include></includes>
            <!-- The longest classes are in the first packages. -->
            <runOrder>alphabetical</runOrder>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <executions>
            <execution>
              <!-- Later modules depend on this jar, so it must exist even when the tests are skipped. -->
              <id>test-helpers</id><goals><goal>test-jar</goal></goals>
              <configuration><skip>false</skip></configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <!-- Generated code refuses an older runtime, so this is the oldest version that a supported Spring Boot manages (4.1.0). -->
          <groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId><version>5.1.14</version>
          <configuration><protoc>4.34.2</protoc></configuration>
        </plugin>
        <plugin><groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version></plugin>
        <plugin>
          <!-- ./mvnw spring-boot:run compiles each module, and starts only app. -->
          <groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId>
          <configuration><skip>true</skip></configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-toolchains-plugin</artifactId><version>3.3.0</version>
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
        <!-- ./mvnw spotless:apply formats all modules. Spotless ignores toolchains, so Maven itself must run on Java 25 for it. -->
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <java>
            <includes><include>src/**/*.java</include></includes>
            <excludes><exclude>**/node_modules/**</exclude><exclude>**/target/**</exclude></excludes>
            <!-- This release of Spotless fails with 1.37.0. -->
            <googleJavaFormat><version>1.36.1</version><reflowLongStrings>true</reflowLongStrings><reorderImports>true</reorderImports></googleJavaFormat>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Checks the format, and compiles with Error Prone and NullAway. Every warning is an error. -->
      <id>lint</id>
      <properties><maven.compiler.failOnWarning>true</maven.compiler.failOnWarning></properties>
      <build>
        <defaultGoal>process-test-classes</defaultGoal>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId>
            <inherited>false</inherited>
            <executions><execution><phase>validate</phase><goals><goal>check</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <!-- The compiler would not look at sources that a build without this profile has already compiled. -->
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>unchecked-classes</id><phase>initialize</phase><goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset><directory>${project.build.outputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.testOutputDirectory}</directory></fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>2.54.0</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>0.14.4</version></path>
              </annotationProcessorPaths>
              <compilerArgs combine.children="append">
                <arg>-Xlint:all,-serial,-classfile,-path,-processing</arg>
                <arg>-Xdoclint:reference</arg>
                <arg>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-(test-)?sources/.* -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=true -XepOpt:NullAway:HandleTestAssertionLibraries=true</arg>
                <!-- Error Prone needs the rest. -->
                <arg>-XDcompilePolicy=simple</arg><arg>-XDaddTypeAnnotationsToSymbol=true</arg><arg>--should-stop=ifError=FLOW</arg>
                <arg>-J-XX:ReservedCodeCacheSize=300m</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
              </compilerArgs>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Measures which main code the tests run. The phase verify writes the report to target/coverage. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId><version>0.8.16</version>
            <executions>
              <execution>
                <goals><goal>prepare-agent</goal></goals>
                <configuration><propertyName>coverageAgent</propertyName><includes><include>io.grapevine.*</include></includes></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Runs tests on the classes of an earlier build, and compiles nothing. The scripts in .ci use it. -->
      <id>prebuilt</id>
      <properties><cyclonedx.skip>true</cyclonedx.skip></properties>
      <build>
        <plugins>
          <plugin><artifactId>maven-compiler-plugin</artifactId><configuration><skipMain>true</skipMain><skip>true</skip></configuration></plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- With -Dtest=NAME, that test runs whatever its set, and no other test runs. -->
      <id>named-test</id>
      <activation><property><name>test</name></property></activation>
      <properties><unitTests/><skipITs>true</skipITs></properties>
    </profile>
    <profile>
      <!-- The same for -Dit.test=NAME. -->
      <id>named-integration-test</id>
      <activation><property><name>it.test</name></property></activation>
      <properties><integrationTests/></properties>
      <build>
        <plugins><plugin><artifactId>maven-surefire-plugin</artifactId><configuration><skipTests>true</skipTests></configuration></plugin></plugins>
      </build>
    </profile>
    <profile>
      <!-- Builds everything, and then src/test runs a main class of the tests: docs/develop/simulations.md, docs/develop/fuzzing.md -->
      <id>run-main</id>
      <properties><skipTests>true</skipTests></properties>
      <build><defaultGoal>package</defaultGoal></build>
    </profile>
    <profile>
      <!-- Adds the jars with sources and Javadoc to the modules that are libraries. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <configuration><skipSource>${internal}</skipSource></configuration>
            <executions><execution><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <configuration><skip>${internal}</skip><release>${java.version}</release><doclint>all,-missing</doclint><quiet>true</quiet><detectOfflineLinks>false</detectOfflineLinks></configuration>
            <executions><execution><goals><goal>jar</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- With the profile release, the phase deploy signs the libraries and publishes them on Maven Central. Use it through .ci/release,
           which selects the modules and adds url, scm and developers to this file. -->
      <id>central</id>
      <build>
        <plugins>
          <plugin>
            <!-- This signer needs no keyring. It reads the environment variables MAVEN_GPG_KEY and MAVEN_GPG_PASSPHRASE. -->
            <artifactId>maven-gpg-plugin</artifactId><version>3.2.8</version>
            <configuration><signer>bc</signer></configuration>
            <executions><execution><goals><goal>sign</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId><artifactId>central-publishing-maven-plugin</artifactId><version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <autoPublish>true</autoPublish>
              <!-- The service is built only because the dashboard carries it inside its jar. -->
              <excludeArtifacts><excludeArtifact>grapevine-service</excludeArtifact></excludeArtifacts>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The adapter for upstream jvm-libp2p, which is not on Maven Central: docs/develop/jvm-libp2p.md -->
      <id>jvm-libp2p</id>
      <modules><module>src/jvm-libp2p</module></modules>
      <properties><dist>${root}/target/jvm-libp2p</dist></properties>
      <repositories>
        <repository><id>libp2p-jvm-libp2p</id><url>https://dl.cloudsmith.io/public/libp2p/jvm-libp2p/maven/</url></repository>
        <repository><id>jitpack</id><url>https://jitpack.io</url></repository>
        <repository><id>consensys</id><url>https://artifacts.consensys.net/public/maven/maven/</url></repository>
      </repositories>
    </profile>
  </profiles>
</project>
