# To try bastide: `make rehearse`. Before you commit: `make test`.

BIN   := $(CURDIR)/bin
CACHE := $(if $(BASTIDE_CACHE),$(BASTIDE_CACHE),$(HOME)/.cache/bastide)
TOOLS := $(CACHE)/bin
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
# Functions start at multiples of 16 bytes, as on arm64. That saves 1 MB of padding on amd64.
LDFLAGS := -s -w -funcalign=16 -X bastide/internal/cli.Version=$(VERSION)
export BASTIDE_TOOLS := $(TOOLS)

# The same flags for all that is built, except with the race detector, so that it is compiled once.
# make check runs all of vet, so go test need not run a part of it again on every dependency.
export GOFLAGS := $(strip $(GOFLAGS) -trimpath -vet=off)
export CGO_ENABLED := 0

FUZZTIME ?= 60s

# What the simulated control plane nodes run.
KUBERNETES := kube-apiserver kube-controller-manager kube-scheduler

.PHONY: build rehearse test check size unit stories torture disasters first values judge fuzz bench bench-image tools nodes life clean

build: ## the binary, as it is released
	@mkdir -p $(BIN)
	go build -ldflags "$(LDFLAGS)" -o $(BIN)/bastide ./cmd/bastide

.PHONY: release
release: ## binaries, packages, SBOMs and checksums in dist/; see docs/install.md
	VERSION=$(VERSION) LDFLAGS="$(LDFLAGS)" release/build.sh

# Rehearse the example estate from nothing: no account, no network.
rehearse: ## create and destroy examples/private in a simulated region; ARGS=--keep leaves it running
	@tools/build.sh $(KUBERNETES) $(TOOLS)
	@$(MAKE) --no-print-directory build
	$(BIN)/bastide rehearse examples/private $(ARGS)

test: tools check size unit stories ## everything that CI runs

# Staticcheck leaves tests out: it is three times as fast, and finds code that only tests use.
check: ## formatting, go.mod, vet and staticcheck
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo "these files are not gofmt'd:"; gofmt -l $$(git ls-files '*.go'); exit 1; }
	go mod tidy -diff
	go vet ./...
	@tools/build.sh staticcheck $(TOOLS)
	$(TOOLS)/staticcheck -tests=false ./...

# A binary that is fetched by every CI job of every user has a budget, in bytes.
LARGEST := 95000000

size: build ## the released binary keeps within its budget
	@n=$$(wc -c < $(BIN)/bastide); echo "bin/bastide has $$n bytes of $(LARGEST)"; test $$n -lt $(LARGEST)

# Eight at a time, because many wait for the simulated region and do not compute; three
# packages at a time for the same reason, those that take longest first.
# The race detector makes a test three times as long. So the tables of kills and faults of
# the cloud layer (a thousand lives of an estate) and clusters with real API servers run
# without it; with it runs the rest, and a sample of these.
# Pure functions, without goroutines, need no race detector at all.
LIVES := bastide/internal/talos/region bastide/internal/scaleway
PURE := bastide/bench bastide/site $(addprefix bastide/internal/,estate talos/config blueprint component price picture quorum iam firewall cilium tofu image/qcow2)
LONGEST := bastide/internal/talos bastide/internal/sim/node bastide/internal/store bastide/internal/sim/api
unit: export BASTIDE := $(BIN)/bastide
unit: build ## tests near the code, with the race detector; the simulated nodes' etcd is the built binary's
	go test -parallel 8 -timeout 20m -skip '^TestRegionUpAndRoll$$' $(LIVES) $(PURE)
	CGO_ENABLED=1 go test -race -parallel 8 -timeout 20m -short $(LIVES)
	CGO_ENABLED=1 go test -race -p 3 -parallel 8 -timeout 30m $(LONGEST) $$(go list ./... | grep -v -e /stories $(patsubst %,-e '^%$$',$(LIVES) $(PURE)))

stories: build ## script tests of the real binary against the simulated region; NODES=real plays those that can be on real Talos nodes
ifeq ($(NODES),real)
	@$(MAKE) --no-print-directory tools nodes
	BASTIDE=$(BIN)/bastide go test -count=1 -parallel 1 -timeout 6h -v -run '^(TestEstate|TestScenes)$$' ./stories
	@$(MAKE) --no-print-directory life
else
	BASTIDE=$(BIN)/bastide go test -count=1 -parallel 6 -timeout 40m -skip '^TestKilled' ./stories # they wait more than they compute
	BASTIDE=$(BIN)/bastide go test -count=1 -parallel 3 -timeout 40m -v -run '^TestKilled' ./stories # -v prints the seed and how many kills were survived
endif

torture: build ## kill up and destroy at every change in turn, before and after it, also at those of add-ons; an hour or two
	@tools/build.sh $(KUBERNETES) kubectl $(TOOLS)
	BASTIDE=$(BIN)/bastide BASTIDE_WHOLE=1 go test -count=1 -timeout 1h -v -run '^TestAddOnsAreALayer$$' ./internal/talos/region
	BASTIDE=$(BIN)/bastide go test -count=1 -timeout 6h -v -run '^(TestKilledAtEveryChange|TestKilledInLaterOperations)$$' ./stories -whole

disasters: build ## rehearse every fault that rehearse --fault knows, of which stories plays one, and what nodes go through one by one while clients ask
	@tools/build.sh $(KUBERNETES) kubectl talosctl scw $(TOOLS)
	BASTIDE=$(BIN)/bastide go test -count=1 -timeout 60m -v -run '^TestDisasters$$' ./stories -whole
	BASTIDE=$(BIN)/bastide go test -count=1 -parallel 1 -timeout 150m -v -run 'TestScenes/^(control-plane-count|rolling|dead-nodes|resume-restore|restore-dead-worker|small-ephemeral|lost-server|snapshots|autoscale|real-autoscaler)$$' ./stories -whole

first: ## first configurations of 120 simulated nodes in a row, ten times as many as unit makes, on an idle and on a busy machine; NODES=real: of 52 real Talos nodes
ifeq ($(NODES),real)
	@$(MAKE) --no-print-directory build nodes
	BASTIDE=$(BIN)/bastide go test ./internal/talos/region -run '^TestFirstConfigurationsOfRealNodes$$' -count=1 -timeout 60m -v
else
	BASTIDE_WHOLE=1 go test ./internal/talos/region -run '^TestFirstConfigurations$$' -count=1 -timeout 60m -v
endif

values: build ## a wrong value of each kind that a user can set costs one control plane node; unit plays three of the nine
	BASTIDE=$(BIN)/bastide BASTIDE_WHOLE=1 go test ./internal/talos/region -run '^TestAWrongValueCostsOneNode$$' -count=1 -timeout 60m -v

.PHONY: tofu
tofu: build ## OpenTofu with the official provider against the simulated region; it needs tofu, and the provider's path in BASTIDE_TOFU_PROVIDER
	@tools/build.sh $(KUBERNETES) kubectl talosctl scw $(TOOLS)
	BASTIDE=$(BIN)/bastide go test -count=1 -parallel 1 -timeout 60m -v -run '^TestTofu$$' ./stories

judge: build nodes ## ask real and simulated nodes the same questions and say how they differ; it needs root and what docs/simulator.md lists
	BASTIDE=$(BIN)/bastide go test ./internal/sim/judge -run '^TestRealNodes$$' -real -count=1 -timeout 30m -v $(ARGS)

.PHONY: docs getting-started
docs: ## the documentation as a site in bin/docs; a dead link fails it
	@rm -rf $(BIN)/docs
	go run ./site $(BIN)/docs

getting-started: build ## rehearse what init writes, and run every command of docs/getting-started.md
	@tools/build.sh $(KUBERNETES) kubectl talosctl scw $(TOOLS)
	BASTIDE=$(BIN)/bastide go test -count=1 -timeout 30m -v -run 'TestScenes/^(getting-started|download-upgrade)$$' ./stories -whole

fuzz: ## each fuzz target in turn for FUZZTIME (60s); their seeds also run with unit
	@grep -rho --include=*_test.go '^func Fuzz[A-Za-z]*' -H internal | sed 's/:func / /' | while read -r file target; do \
		echo "$$target in $$(dirname $$file)"; \
		go test ./$$(dirname $$file) -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 50x -parallel 2 || exit 1; \
	done

# What real nodes with Talos 1.13 run. Only root can run them.
NODE := machined etcd $(KUBERNETES) kube-proxy kubelet

tools: ## what only tests need: Helm charts, a Kubernetes control plane, kubectl, talosctl, scw; for root also the programs of real Talos nodes
	@tools/build.sh $(KUBERNETES) kubectl talosctl scw $(TOOLS)
	@test $$(id -u) != 0 || tools/build.sh $(NODE) $(TOOLS)
	-@test $$(id -u) != 0 || tools/debian.sh $(TOOLS)

nodes: ## programs of real Talos nodes of each version: Talos itself, etcd, Kubernetes, containerd
	@tools/build.sh $(NODE) machined-1.14 coredns $(TOOLS)
	-@tools/debian.sh $(TOOLS)

life: build nodes ## the whole life of three control plane nodes and a worker that are real Talos nodes
	@tools/build.sh kubectl $(TOOLS)
	BASTIDE=$(BIN)/bastide go test -count=1 -timeout 60m -v -run '^TestLifeOnRealNodes$$' ./stories -whole

bench: build ## plan, up, upgrade, add-ons, size and start as ratios within one run; it takes about an hour and wants helm and an idle machine
	@tools/build.sh $(KUBERNETES) kubectl $(TOOLS)
	BASTIDE=$(BIN)/bastide BASTIDE_BENCH=1 go test ./internal/talos/region -run '^TestSpeedOfAddOns$$' -count=1 -v
	go test -run '^$$' -bench . -benchmem ./internal/plan
	go test -run '^$$' -bench . -benchtime 3x ./internal/rescue
	go run ./bench -binary $(BIN)/bastide $(ARGS)

bench-image: ## a compressed disk to a qcow2 file in a store, against zstd, qemu-img and aws; it needs these, 12 GB and an idle machine
	go run ./bench/image $(ARGS)

clean:
	rm -rf $(BIN)
