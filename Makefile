# clusternode: `make` lists the targets.
.DEFAULT_GOAL := help
FUZZTIME ?= 60s
SEEDS ?= 10000
COMMANDS ?= 100000
CHAOSTIME ?= 5m
MIXEDTIME ?= 5m
TRIALS ?= 10
COMMIT ?= $(shell packaging/commit)

.PHONY: help build image dist test integration race arm64 soak fuzz sim diff mixed chaos failover busy clients browser docker helm kubernetes compat bench bench-scaling bench-compression sweep workloads docs lint run
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-17s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build the static binary bin/clusternode; PGO=packaging/cpu.pprof optimizes it like the packages
	CGO_ENABLED=0 go build -trimpath -pgo=$(or $(PGO),off) -ldflags='-funcalign=64 -X clusternode/internal/sys/osproc.commit=$(COMMIT)' -o bin/clusternode ./cmd/clusternode

image: ## build the Docker image clusternode
	docker build --build-arg COMMIT=$(COMMIT) -t clusternode .

dist: ## build tarballs, .deb and .rpm packages into dist/; accepts TARGETS
	packaging/dist

run: ## start a local cluster on ports 7000-7005
	go run ./cmd/clusternode local

test: ## run the first tier of tests, which needs only Go
	go test ./...

integration: ## run all tiers of the tests that need no reference server, client or container
	.ci/tests -tags integration -timeout 30m ./...

race: ## run the short tests of concurrent packages with the race detector
	.ci/race

arm64: ## run a cluster and the low-level packages as arm64 code under qemu-user; accepts PACKAGES
	.ci/arm64

soak: ## run .ci/run --all with more seeds, iterations and random commands
	SOAK=1 .ci/run --all

fuzz: ## run each fuzz target for FUZZTIME (60s)
	.ci/fuzz $(FUZZTIME)

sim: ## run the cluster and Sentinel simulations with SEEDS (10000) seeds
	GOGC=1000 SEEDS=$(SEEDS) go test -count=1 -timeout 24h -run Simulation ./cluster/... ./internal/sentinel/monitor

diff: ## compare COMMANDS (100000) random commands with Redis and Valkey
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} COMMANDS=$(COMMANDS) .ci/tests -tags oracle -timeout 60m ./internal/testing/difftest

mixed: ## run random commands of all kinds together for MIXEDTIME (5m); accepts SEED
	SEED=$${SEED:-$$(date +%s)} MIXEDTIME=$(MIXEDTIME) .ci/tests -tags integration -timeout 24h -v ./internal/testing/mixed

chaos: ## test the checkers, inject faults, restart whole shards, then test compressed data, fixed voters, the shared state, volume faults, outages, standby regions and the proxy, each for CHAOSTIME (5m); accepts SEED, REPLICAS, DURABILITY, SERVER and SHAPE
	.ci/chaos -v -run TestFinds
	$(if $(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestRandom)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestRestarts)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestCompressed)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} SCHEDULES=$${SCHEDULES:-20} .ci/chaos -v -parallel 10 -run Schedules)
	$(if $(SHAPE)$(if $(SERVER),,ours),SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestVoters)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestSharedState)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestVolumes)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} .ci/chaos -v -parallel 5 -run TestRandomOutages)
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run 'TestRegion(Loss|Switch)')
	$(if $(SERVER)$(SHAPE),,SEED=$${SEED:-$$(date +%s)} CHAOSTIME=$(CHAOSTIME) .ci/chaos -v -run TestProxy)

failover: ## time TRIALS (10) failovers of each kind; accepts SERVER=redis, DURABILITY=sync and AGAINST
	TRIALS=$(TRIALS) .ci/chaos -run TestFailoverTimes -v

busy: ## check that CHAOSTIME (5m) of full load causes no cluster or Sentinel failover
	CHAOSTIME=$(CHAOSTIME) .ci/chaos -run TestBusy -v

clients: ## test client libraries, applications and the Redis tools
	.ci/clients

browser: ## test the dashboard in headless Chromium; accepts SCREENSHOTS
	.ci/browser

docker: ## test the Compose files with a Docker engine
	.ci/docker

helm: ## lint and render the Helm chart
	.ci/helm

kubernetes: ## test the Helm chart on real pods, in a private Kubernetes; needs root and cgroup v1
	.ci/kubernetes

compat: ## test the files of every release, and the rolling upgrade from the last one
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} .ci/release

bench: ## compare speed and memory use with Redis 8.8 and Valkey 9.1; accepts BENCHFLAGS
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} go run ./bench $(BENCHFLAGS)

bench-scaling: ## measure throughput on 1, 2, 4, ... CPUs against the same servers; accepts BENCHFLAGS
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} go run ./bench -sections scaling $(BENCHFLAGS)

bench-compression: ## measure value-compression on the data that BENCHFLAGS names; see bench/compression.md
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} \
	  go run ./bench compression $(BENCHFLAGS)

sweep: ## compare the CPU time of every data command with the same servers; accepts BENCHFLAGS
	$(MAKE) build PGO=$(or $(PGO),packaging/cpu.pprof)
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} \
	  CLUSTERNODE_BIN=$(CURDIR)/bin/clusternode go run ./bench -sections sweep $(BENCHFLAGS)

workloads: ## compare memory, CPU and hit rate with the same servers on random applications; accepts BENCHFLAGS
	ORACLES=$${ORACLES:-$$(.ci/oracles "$${TMPDIR:-/tmp}/clusternode-oracles" | tail -n 1)} go run ./bench workloads $(BENCHFLAGS)

docs: ## regenerate the generated pages in docs/reference, and the Helm chart's directives and alert rules
	cp packaging/prometheus-alerts.yml packaging/helm/files/
	go test -count=1 ./config ./cmd/clusternode ./internal/observe/health ./internal/observe/info \
		-run TestReferenceIsCurrent -update

lint: ## run gofmt, go vet and staticcheck
	.ci/lint
