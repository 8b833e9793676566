# Images of the static program: no shell, no package manager, not root.
#
#   docker build --target minimal -t dedup-ledger .   for the chart and Compose: without `dedup demo`
#   docker build -t dedup-ledger .                    with the demo
#   make build TAGS=nodemo && docker build --target binary -t dedup-ledger .   from bin/dedup
#
# The program carries the public CAs (cmd/dedup). A bundle mounted at
# /etc/ssl/certs/ca-certificates.crt replaces them.

# First, so that a builder that runs stages in order needs no golang image for it.
FROM scratch AS binary
COPY bin/dedup /dedup
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/dedup"]
CMD ["run"]

FROM golang:1.27.5 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=dev
RUN make build VERSION=$VERSION TAGS=nodemo && mv bin/dedup bin/dedup-minimal && make build VERSION=$VERSION

FROM scratch AS minimal
COPY --from=build /src/bin/dedup-minimal /dedup
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/dedup"]
CMD ["run"]

FROM scratch AS source
COPY --from=build /src/bin/dedup /dedup
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/dedup"]
CMD ["run"]
