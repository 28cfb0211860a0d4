# The image of a Varve node; the same image is the gateway and the command line.
#
#   mvn -B -DskipTests package
#   docker build --tag varve --file deploy/Dockerfile deploy
#   docker run --rm varve --help
#   docker run --rm --publish 127.0.0.1:4700:4520 --publish 127.0.0.1:4709:4709 varve dev
#
# Where no image can be pulled: deploy/build-base-image makes a base, and
#   docker build --build-arg BASE_IMAGE=varve-base --tag varve --file deploy/Dockerfile deploy
# takes it. A base needs Java 25 or newer, bash, and useradd.
ARG BASE_IMAGE=eclipse-temurin:25-jre
FROM ${BASE_IMAGE}

LABEL org.opencontainers.image.title="Varve" \
      org.opencontainers.image.version="0.10.0" \
      org.opencontainers.image.description="A clustered event store: one totally ordered, Raft-replicated log with conditional appends."

# A number, so that Kubernetes can tell that it is not root. The data belongs to it, the program does not.
# Any other UID can start in that directory, and write there with group 0, which OpenShift and "docker --user UID" give it.
RUN groupadd --gid 10001 varve \
    && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /var/lib/varve \
       --shell /usr/sbin/nologin varve \
    && mkdir -p /etc/varve \
    && install -d -o varve -g root -m 0775 /var/lib/varve

# With the native libraries of one platform: -Dvarve.architecture says which.
COPY target/packages-parts/varve/lib /opt/varve/lib
COPY target/varve/varve target/varve/THIRD-PARTY.txt image/healthcheck /opt/varve/
RUN ln -s /opt/varve/varve /usr/local/bin/varve

# Caches of loaded classes, for this image's Java. --build-arg PREPARE=false makes a smaller image that starts more slowly.
ARG PREPARE=true
RUN if [ "$PREPARE" = true ]; then varve prepare; fi

COPY target/packages-parts/docs /opt/varve/docs

# For a shell in a node's container.
ENV VARVE_TARGET=127.0.0.1:4520
# Mapped ports do not reach a container's loopback address.
ENV VARVE_DEV_HOST=0.0.0.0

USER 10001:10001
WORKDIR /var/lib/varve
VOLUME /var/lib/varve

# A node's: clients, the other nodes, and the admin port (metrics, /live, /ready). A gateway's: HTTP, and metrics.
EXPOSE 4520 4521 4522 4580 4582
# The gateway of "varve dev".
EXPOSE 4709

# Healthy = ready: it has found its cluster, knows a leader and has caught up; under "varve dev", its gateway serves too.
# Kubernetes does not look at this.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s --retries=3 CMD ["/opt/varve/healthcheck"]

# The launcher replaces itself by the JVM: signals reach it, and SIGTERM is a clean stop.
ENTRYPOINT ["/opt/varve/varve"]
CMD ["node", "--config", "/etc/varve/varve.yaml"]
