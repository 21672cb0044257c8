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

  <artifactId>grapevine-jvm-libp2p</artifactId>
  <name>Grapevine adapter for jvm-libp2p</name>
  <description>Runs a peer on upstream jvm-libp2p: docs/develop/jvm-libp2p.md.</description>

  <dependencies>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-peer</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.libp2p</groupId><artifactId>jvm-libp2p</artifactId><version>1.4.2-RELEASE</version></dependency>
    <dependency><groupId>org.jetbrains.kotlin</groupId><artifactId>kotlin-stdlib</artifactId></dependency>

    <!-- Test helpers -->
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-libp2p</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-protocol</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-peer</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>
</project>
