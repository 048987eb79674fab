# The clusternode image: one static binary, CA certificates, directories for data and temporary files, and a non-root user.
#
#   docker build --build-arg COMMIT=$(packaging/commit) -t clusternode .
#   docker buildx build --platform linux/amd64,linux/arm64 -t REGISTRY/clusternode --push .
#
# The build is reproducible: the same source, COMMIT and Go version produce an identical binary.
ARG GO=1.27
FROM --platform=$BUILDPLATFORM golang:$GO AS build
# The final image has no mkdir. A random UID, as on OpenShift, is in group 0 and so can write to /data.
RUN ["mkdir", "-p", "-m", "775", "/image/data"]
RUN ["mkdir", "-m", "1777", "/image/tmp"]
WORKDIR /src
COPY go.mod go.sum ./
RUN ["go", "mod", "download"]
COPY . .
ARG TARGETOS TARGETARCH
ENV CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH
# The build context has no Git data, so the commit that the binary reports is an argument.
ARG COMMIT
# PGO=off builds without profile-guided optimization.
ARG PGO
ENV GOFLAGS="-pgo=${PGO:-packaging/cpu.pprof} '-ldflags=-s -w -funcalign=64 -X clusternode/internal/sys/osproc.commit=$COMMIT'"
RUN ["go", "build", "-trimpath", "-buildvcs=false", "-o", "/clusternode", "./cmd/clusternode"]

FROM scratch
COPY --from=build /clusternode /clusternode
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build --chown=65532:0 /image /
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 6379 16379
# For a non-default --port, use `health PORT` here, or in Compose `healthcheck: {test: [CMD, /clusternode, health, "7000"]}`.
HEALTHCHECK --interval=2s --timeout=3s --start-period=30s CMD ["/clusternode", "health"]
ENTRYPOINT ["/clusternode"]
