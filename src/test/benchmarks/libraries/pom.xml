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

  <!-- This is no module of the build, so only this benchmark downloads the other libraries: docs/develop/benchmarks.md -->
  <groupId>io.grapevine</groupId>
  <artifactId>library-benchmark</artifactId>
  <version>0.1.0-SNAPSHOT</version>

  <properties>
    <java.version>25</java.version>
    <url>jdbc:postgresql://localhost/postgres?user=postgres</url>
    <warmUpSeconds>20</warmUpSeconds>
    <libraries>Grapevine,db-scheduler,JobRunr</libraries>
  </properties>

  <dependencies>
    <dependency><groupId>io.grapevine</groupId><artifactId>grapevine-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>com.github.kagkarlsson</groupId><artifactId>db-scheduler</artifactId><version>16.12.0</version></dependency>
    <dependency><groupId>org.jobrunr</groupId><artifactId>jobrunr</artifactId><version>9.1.1</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-jdbc</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
  </dependencies>

  <build>
    <defaultGoal>compile exec:exec</defaultGoal>
    <sourceDirectory>java</sourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version>
        <configuration>
          <executable>${java.home}/bin/java</executable>
          <!-- Grapevine keeps its identity below the working directory. -->
          <workingDirectory>${project.build.directory}</workingDirectory>
          <arguments>
            <argument>-Dlibraries=${libraries}</argument>
            <argument>-classpath</argument><classpath/>
            <argument>benchmark.LibraryBenchmark</argument><argument>${url}</argument><argument>${warmUpSeconds}</argument>
          </arguments>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
