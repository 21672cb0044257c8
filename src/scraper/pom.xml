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

  <artifactId>grapevine-scraper</artifactId>
  <name>Grapevine scraper</name>
  <description>The work type that fetches a web page.</description>

  <properties>
    <maven.compiler.proc>full</maven.compiler.proc>
  </properties>

  <dependencies>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-service</artifactId><version>${project.version}</version></dependency>

    <!-- HTML and robots.txt -->
    <dependency><groupId>org.jsoup</groupId><artifactId>jsoup</artifactId><version>1.24.1</version></dependency>
    <dependency>
      <groupId>com.github.crawler-commons</groupId><artifactId>crawler-commons</artifactId><version>1.6</version>
      <exclusions><exclusion><groupId>commons-io</groupId><artifactId>commons-io</artifactId></exclusion></exclusions>
    </dependency>

    <!-- Legacy charsets, which the Java runtime of the Python package lacks -->
    <dependency><groupId>com.ibm.icu</groupId><artifactId>icu4j-charset</artifactId><version>78.3</version><scope>runtime</scope></dependency>

    <!-- Test helpers -->
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-libp2p</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-protocol</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-peer</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-service</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>
</project>
