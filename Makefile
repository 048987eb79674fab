# clusternode: `make` lists the targets.
.DEFAULT_GOAL := help
FUZZTIME ?= 60s
SEEDS ?= 10000
COMMANDS ?= 100000
CHAOSTIME ?= 5m
TRIALS ?= 10

.PHONY: help build test race fuzz sim diff chaos failover busy clients docker compat bench lint run
help: ## print this help
	@awk -F ':.*## ' '/^[a-z]+:.*## / {printf "  %-8s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## one static binary in bin/clusternode
	CGO_ENABLED=0 go build -trimpath -o bin/clusternode ./cmd/clusternode

run: ## a local cluster on ports 7000-7002
	go run ./cmd/clusternode local

test: ## all tests that need nothing but Go
	go test ./...

race: ## the tests under the race detector
	go test -race -short ./...

fuzz: ## every fuzz target for FUZZTIME (60s) each
	.ci/fuzz $(FUZZTIME)

sim: ## SEEDS (10000) seeds of the cluster simulation
	GOGC=1000 SEEDS=$(SEEDS) go test -count=1 -timeout 24h -run Simulation ./cluster/...

diff: ## COMMANDS (100000) random commands against real servers; replies must be equal
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} COMMANDS=$(COMMANDS) go test -tags oracle -count=1 -timeout 60m ./internal/difftest

chaos: ## break a cluster for CHAOSTIME (5m), in the order of SEED, with REPLICAS (1 or 2) per shard; SERVER=redis breaks redis-server
	SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestRandom

failover: ## how long failovers take, TRIALS (10) of each kind; SERVER=redis for comparison
	TRIALS=$(TRIALS) .ci/chaos -run TestFailoverTimes -v

busy: ## full load on six nodes for CHAOSTIME (5m): nobody may be taken for dead
	CHAOSTIME=$(CHAOSTIME) .ci/chaos -run TestBusy -v

clients: ## clients of five languages, redis-cli and redis-benchmark against real processes
	.ci/clients

docker: ## docker-compose.yml with a real engine
	.ci/docker

compat: ## compare with the last release: Go API, files and a rolling upgrade
	.ci/release

bench: ## ours and redis-server side by side: ratios, bytes per key
	go run ./bench

lint: ## gofmt, go vet, staticcheck
	.ci/lint
