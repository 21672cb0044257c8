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

  <artifactId>grapevine-dashboard</artifactId>
  <name>Grapevine dashboard</name>
  <description>The web UI and the REST API for a peer inside a Spring Boot application.</description>

  <properties>
    <internal>false</internal>
    <maven.compiler.proc>full</maven.compiler.proc>
  </properties>

  <dependencies>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
    <dependency>
      <!-- It is carried inside this jar, so applications do not inherit it. Logs, meters and traces are theirs. -->
      <groupId>io.grapevine</groupId><artifactId>grapevine-service</artifactId><version>${project.version}</version><scope>provided</scope>
      <exclusions>
        <exclusion><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-micrometer-metrics</artifactId></exclusion>
        <exclusion><groupId>org.springframework.boot</groupId><artifactId>spring-boot-micrometer-tracing-opentelemetry</artifactId></exclusion>
        <exclusion><groupId>io.micrometer</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>io.opentelemetry</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.jmdns</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>nested-jars</id><phase>prepare-package</phase><goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${project.build.outputDirectory}/io/grapevine/dashboard/lib</outputDirectory>
              <includeScope>compile</includeScope>
              <!-- Without versions in the names, an upgrade leaves no old jar behind. -->
              <stripVersion>true</stripVersion><prependGroupId>true</prependGroupId>
              <overWriteReleases>true</overWriteReleases><overWriteSnapshots>true</overWriteSnapshots>
              <!-- What ServiceClassLoader takes from the application, and what only the peer uses. -->
              <excludeGroupIds>org.slf4j,ch.qos.logback,org.apache.logging,tools.jackson.core,com.google.protobuf,org.bouncycastle,org.xerial,org.postgresql,com.zaxxer</excludeGroupIds>
              <excludeArtifactIds>grapevine-libp2p,grapevine-protocol,grapevine-peer,grapevine-spring-boot-starter,spring-jdbc,spring-tx</excludeArtifactIds>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
