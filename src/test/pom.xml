<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.grapevine</groupId>
    <artifactId>grapevine-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>grapevine-test</artifactId>
  <name>Grapevine system tests</name>
  <description>Tests that need several modules, real peers or a browser.</description>

  <properties>
    <maven.install.skip>true</maven.install.skip>
  </properties>

  <dependencies>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-app</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-dashboard</artifactId><version>${project.version}</version></dependency>

    <!-- Test helpers -->
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-libp2p</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-protocol</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-peer</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-service</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-cli</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-llm</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>

    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><version>1.5.1</version><scope>test</scope></dependency>
    <dependency><groupId>org.cryptomator</groupId><artifactId>jfuse</artifactId><version>0.7.3</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <testSourceDirectory>java</testSourceDirectory>
    <testResources><testResource><directory>resources</directory></testResource></testResources>
    <plugins>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <groups>${integrationTests}</groups><argLine>${testJvm}</argLine>
          <workingDirectory>${root}</workingDirectory><failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
          <reportsDirectory>${testReports}/failsafe-reports</reportsDirectory><redirectTestOutputToFile>true</redirectTestOutputToFile>
          <includes><include>**/*IT.java</include></includes>
          <runOrder>alphabetical</runOrder>
          <skipTests>${skipTests}</skipTests>
          <systemPropertyVariables><grapevine.test.jar>${dist}/grapevine.jar</grapevine.test.jar></systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution><id>default-jar</id><phase>none</phase></execution>
          <execution><id>test-helpers</id><phase>none</phase></execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>coverage</id>
      <!-- The report covers only direct dependencies. -->
      <dependencies>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-libp2p</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-protocol</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-peer</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-service</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-cli</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-llm</artifactId><version>${project.version}</version></dependency>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-scraper</artifactId><version>${project.version}</version></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>report</id><phase>verify</phase><goals><goal>report-aggregate</goal></goals>
                <configuration>
                  <outputDirectory>${root}/target/coverage</outputDirectory>
                  <!-- Generated protobuf classes, and the libraries that the dashboard embeds. -->
                  <excludes><exclude>io/grapevine/*/wire/**</exclude><exclude>**/*.jar</exclude></excludes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Runs a main class of the tests: docs/develop/simulations.md, docs/develop/fuzzing.md -->
      <id>run-main</id>
      <properties>
        <main.args/>
      </properties>
      <dependencies>
        <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>0.30.0</version><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version>
            <executions>
              <execution>
                <id>run-main</id><phase>package</phase><goals><goal>exec</goal></goals>
                <configuration>
                  <executable>java</executable><workingDirectory>${root}</workingDirectory><classpathScope>test</classpathScope>
                  <commandlineArgs>-Xmx3g --enable-native-access=ALL-UNNAMED -classpath %classpath ${main.class} ${main.args}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The tests of the adapter that need the packaged jar. -->
      <id>jvm-libp2p</id>
      <build>
        <!-- Without the profile, these classes could not be loaded. -->
        <directory>${project.basedir}/target/jvm-libp2p</directory>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution><goals><goal>add-test-source</goal></goals><configuration><sources>jvm-libp2p/java</sources></configuration></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
      <dependencies>
        <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-jvm-libp2p</artifactId><version>${project.version}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
