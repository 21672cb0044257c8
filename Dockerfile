# docker build -t grapevine .                             builds the sources with the Maven wrapper
# docker build -t grapevine --build-arg JAR=from-target . copies target/grapevine.jar, built by ./mvnw package
# Other base images: --build-arg JDK_IMAGE=… --build-arg JRE_IMAGE=… They need glibc, and Bash for the health check.
# Both are Java 25.0.4. To renew a digest: docker buildx imagetools inspect eclipse-temurin:25-jre
ARG JDK_IMAGE=eclipse-temurin:25-jdk@sha256:dcf835e52330939b6c9f90ecab8aafcbcaa8fbf48423db44de884cf978c10144
ARG JRE_IMAGE=eclipse-temurin:25-jre@sha256:15090d159279e5c158473eccb48cd87f57b3e3a47511a797eb5a7a7ea6f86b0f
ARG JAR=from-source

FROM ${JDK_IMAGE} AS build
WORKDIR /build
COPY .mvn .mvn
COPY mvnw pom.xml ./
COPY openapi openapi
COPY src src
RUN --mount=type=cache,target=/root/.m2 ./mvnw -B -ntp -q -Dmaven.test.skip=true package

FROM scratch AS from-source
COPY --from=build /build/target/grapevine.jar /grapevine.jar

FROM scratch AS from-target
COPY target/grapevine.jar /grapevine.jar

FROM ${JAR} AS jar

FROM ${JRE_IMAGE} AS layers
COPY --from=jar /grapevine.jar /
RUN java -Djarmode=tools -jar /grapevine.jar extract --layers --destination /layers

FROM ${JRE_IMAGE}
RUN echo 'grapevine:x:10001:10001:Grapevine:/grapevine:/usr/sbin/nologin' >>/etc/passwd \
 && echo 'grapevine:x:10001:' >>/etc/group \
 && install -d -o 10001 -g 10001 /grapevine/data /grapevine/network /grapevine/access
WORKDIR /grapevine
COPY src/docker/probe src/docker/client-compilers.json ./
COPY src/docker/grapevine /usr/local/bin/
COPY --from=layers /layers/dependencies ./
COPY --from=layers /layers/snapshot-dependencies ./
COPY --from=layers /layers/application ./
# A training run writes the AOT cache, which speeds up startup. It runs in a temporary directory, so that its keys are not baked
# into the image.
# Machine code is not cached, because the image may run on a different CPU than the build machine's.
RUN mkdir /tmp/training && cd /tmp/training \
 && java -XX:+UseSerialGC -XX:AOTCacheOutput=/grapevine/grapevine.aot -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching \
      -Dspring.context.exit=onRefresh -jar /grapevine/grapevine.jar --spring.profiles.active=local \
 && rm -rf /tmp/*
# data/ contains the peer's jobs and its identity key. Keep this volume.
VOLUME /grapevine/data
USER 10001:10001
# By default the service listens on loopback, which is reachable inside the container only.
ENV SERVER_ADDRESS=0.0.0.0
# HTTP (API, health, metrics) and libp2p.
EXPOSE 8080 4001
# Liveness, not readiness: an orchestrator must not replace a healthy peer that is starting or stopping.
HEALTHCHECK --interval=15s --timeout=10s --start-period=60s --retries=3 CMD ["/grapevine/probe", "/actuator/health/liveness"]
# No shell wrapper, so Java is PID 1 and receives signals. Add JVM options with JAVA_TOOL_OPTIONS. The JVM exits when it runs out
# of memory.
# It needs up to 330 MB outside the heap, so a 55 % heap requires a memory limit of at least 768 MB.
# TrimNativeHeapInterval makes glibc return freed memory to the OS.
# MaxNewSize keeps the young generation from taking a third of the heap, which is needed when queues are full.
# The JIT options shorten the warm-up.
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=55", "-XX:MaxNewSize=96m", "-XX:TrimNativeHeapInterval=5000", "-XX:+ExitOnOutOfMemoryError", \
            "-XX:Tier3DelayOn=1", "-XX:Tier3DelayOff=0", "-XX:FreqInlineSize=100", "-XX:InlineSmallCode=1000", "-XX:MaxInlineLevel=6", \
            "-XX:+UseSerialGC", "-XX:AOTCache=/grapevine/grapevine.aot", "-jar", "/grapevine/grapevine.jar"]
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Grapevine" \
      org.opencontainers.image.description="Coordinates work between libp2p peers by gossip: offers, bids, awards and outcomes" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
