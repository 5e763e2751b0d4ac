# To try bastide: `make rehearse`. After each change: `make quick`. Before you push: `make test-all`. `make help` lists all targets.

BIN    := $(CURDIR)/bin
CACHE  := $(if $(BASTIDE_CACHE),$(BASTIDE_CACHE),$(HOME)/.cache/bastide)
TOOLS  := $(if $(filter /%,$(firstword $(CACHE))),,$(CURDIR)/)$(CACHE)/bin
PREFIX ?= /usr/local
# A commit without a tag has the development version of internal/cli/version.go.
VERSION ?= $(shell git describe --tags --exact-match --match 'v[0-9]*' --dirty 2>/dev/null)
LDFLAGS := -s -w$(if $(VERSION), -X bastide/internal/cli.Version=$(VERSION))
YOUR_TOOLS := $(BASTIDE_TOOLS)
export BASTIDE_TOOLS := $(TOOLS)
export BASTIDE := $(BIN)/bastide

# The same flags for all that is built, so that it is compiled once. make check runs all of vet, so go test
# need not run a part of it again. The binaries are stripped, so the compiler need not write DWARF.
export GOFLAGS := $(strip $(GOFLAGS) -trimpath -vet=off -gcflags=all=-dwarf=false)
export CGO_ENABLED := 0

# What simulated control plane nodes run, and what real nodes run.
KUBERNETES := kube-apiserver kube-controller-manager kube-scheduler
NODE := machined machined-1.14 etcd coredns pebble kube-proxy kubelet
CILIUM := cilium-agent cilium-operator-generic cilium-dbg cilium-cni cilium-health-responder cilium-sysctlfix
# What the tests of make test-all use as clients.
CLIENTS := kubectl scw helm

SHELL := bash
.SHELLFLAGS := -o pipefail -c
MAKEFLAGS += --no-print-directory
.NOTPARALLEL:
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' Makefile)

build: ## the binary, as it is released
	@tools/needs.sh build
	@tools/go.sh build 'building bin/bastide. The first build takes about 6 minutes on two cores.' \
		"$(BASTIDE)" -ldflags "$(LDFLAGS)" ./cmd/bastide

# The pod of maintain runs a Linux binary for the control plane's architecture, which is usually amd64.
ARCH := $(if $(filter Linux-x86_64,$(shell uname -s)-$(shell uname -m)),,amd64)
LINUX = $(ARCH:%=bin/bastide_linux_%)

linux: ## bin/bastide_linux_amd64 for the pod of maintain; ARCH=arm64 or ARCH="amd64 arm64" for other nodes
	$(if $(filter-out amd64 arm64,$(ARCH)),$(error Nodes have no architecture "$(ARCH)". Use ARCH=amd64 or ARCH=arm64))
	@tools/needs.sh build
	@for arch in $(or $(ARCH),amd64); do \
		GOOS=linux GOARCH=$$arch tools/go.sh build "building bin/bastide_linux_$$arch for the pod of maintain." \
			"$(BIN)/bastide_linux_$$arch" -ldflags "$(LDFLAGS)" ./cmd/bastide || exit 1; \
	done

BUILDS = build$(if $(ARCH), linux)
BUILD_COMMAND = make $(BUILDS)$(CHOSEN_ARCH)
CHOSEN_ARCH = $(if $(filter file,$(origin ARCH)),, ARCH="$(ARCH)")

# sudo often hides Go, and root would own what it builds. So it installs the binary that the user built.
install: $(if $(and $(SUDO_USER),$(filter 0,$(shell id -u))),built,$(BUILDS)) ## the binary in PREFIX/bin, and those for ARCH in PREFIX/libexec, below DESTDIR
	@mkdir -p $(INSTALLED) 2>/dev/null && test -w $(INSTALLED) || \
		{ echo 'You cannot write to $(INSTALLED). Run `$(BUILD_COMMAND) && sudo make install$(CHOSEN_ARCH)`, or `make install PREFIX=$$HOME/.local$(CHOSEN_ARCH)`.' >&2; exit 1; }
	install -m 755 "$(BASTIDE)" $(INSTALLED)/bastide
	$(if $(LINUX),mkdir -p $(INSTALLED)/../libexec/bastide && install -m 644 $(LINUX) $(INSTALLED)/../libexec/bastide)
INSTALLED = "$(DESTDIR)$(patsubst ~/%,$(HOME)/%,$(PREFIX))/bin"

built:
	@for file in bin/bastide $(LINUX); do \
		test -x $$file && test -z "$$(find cmd docs internal go.mod -newer $$file)" || \
			{ echo $$file 'is missing, or older than its source. Run `$(BUILD_COMMAND)` without sudo first.' >&2; exit 1; }; \
	done

release: ## binaries, packages, SBOMs and checksums in dist/; see docs/develop/releases.md
	VERSION=$(VERSION) LDFLAGS="$(LDFLAGS)" tools/release/build.sh
	@$(RELEASE_CHECK) || echo 'dist/ is complete, but the release workflow would stop at this commit.' >&2

RELEASE_CHECK := go run ./tools/soak -release packages scenes real races fuzz disks

release-check: ## fail if tools/soak/soak.tsv lists a failure, or a scene that has not passed since the previous release
	@$(RELEASE_CHECK)

# The binary looks for Kubernetes in its own order; see docs/simulator.md. Where it would compile, it calls
# tools/build.sh, so that make test-all finds the programs built.
rehearse: export BASTIDE_TOOLS := $(YOUR_TOOLS)
rehearse: export BASTIDE_BUILD_SCRIPT := $(CURDIR)/tools/build.sh
rehearse: ## create and destroy examples/private in a simulated region; ARGS=--keep leaves it running
	@tools/needs.sh rehearse
	@$(MAKE) build
	"$(BASTIDE)" rehearse examples/private $(ARGS)
	@echo 'next: `export PATH="$$PWD/bin:$$PATH"`, and then follow docs/getting-started.md. `make test` runs the tests.' >&2

shell: ## a container for Getting started on a Mac or Windows; DIR is the environment that it shares, ARGS go to docker run
	@tools/shell.sh $(ARGS)

docs: ## the documentation as a site in bin/docs; a dead link fails it
	@rm -rf bin/docs
	go run ./tools/site bin/docs

clean: ## delete bin/
	rm -rf bin

# make help shows these first, in this order.
EVERYDAY := build install rehearse test quick generate samples docs test-all clean

help: ## this list
	@sed -n 's/^\([a-z-]*\):.* ## /\1|/p' Makefile | awk -F'|' -v everyday='$(EVERYDAY)' ' \
		function show(name) { printf "  %-16s %s\n", name, text[name]; shown[name] = 1 } \
		{ names[NR] = $$1; text[$$1] = $$2 } \
		END { \
			print "Everyday targets:"; \
			count = split(everyday, first, " "); \
			for (i = 1; i <= count; i++) show(first[i]); \
			print "\nOther targets, for single checks, releases, the soak tier and benchmarks:"; \
			for (i = 1; i <= NR; i++) if (!shown[names[i]]) show(names[i]); \
		}'

# The quick tier.

test: ## the tests that need only Go and Linux; it installs nothing
	@tools/needs.sh quick
	@echo 'testing without a cluster. Each package gets a line when it ends; the first run also compiles them.'
	@BASTIDE= $(GOTEST) -skip '^programs-'$$(tools/needs.sh fingerprint) -p 3 ./... | $(REPORT)
	@echo '`make test-all` adds the linters, whole clusters with real Kubernetes and PostgreSQL, and the race detector.'

# The cluster tier.

test-all: needs test test-rest ## everything that CI runs: test, the linters, whole clusters and the race detector

# The linters use the processor while the tests wait. The pipe only runs both at once, and fails if either does.
test-rest: needs size cluster-tools ## what CI runs after test: check, size, the cluster tier and race
	@nice -n 19 $(MAKE) check >&2 | $(MAKE) --keep-going unit-rest stories race

needs: ## the packages that make test-all needs; root installs them, and others get the command
	@tools/needs.sh test

# The linters read only lines that are newer than this commit.
UNLINTED := 56530c70
# Beyond its limit, git would take each file that has moved for a new one.
ALL_RENAMES := GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=0

check: lint workflows ## formatting, vet, the linters on new code, the workflows, and go.mod
	tools/go.sh mod tidy -diff

LINTED := ./...

lint: ## formatting, vet and the linters on new code
	@tools/needs.sh history $(UNLINTED)
	@bad=$$(gofmt -l */) && test -z "$$bad" || { echo "run gofmt -w on:" $$bad; exit 1; }
	go vet -tags soak $(LINTED)
	@tools/build.sh golangci-lint "$(TOOLS)" >/dev/null
	$(ALL_RENAMES) "$(TOOLS)/golangci-lint" run --new-from-rev $(UNLINTED) $(LINTED)
	go run ./tools/lint $(UNLINTED)

# actionlint would also call shellcheck and pyflakes where they are installed, and so differ between machines.
workflows: ## actionlint on the workflows of this repository and of the examples
	@tools/build.sh actionlint "$(TOOLS)" >/dev/null
	"$(TOOLS)/actionlint" -shellcheck= -pyflakes= .github/workflows/*.yml examples/ci/github*.yml

# The budget catches accidents, such as an import that links all of Kubernetes. It decides no design.
LARGEST := 130000000

size: build ## the released binary keeps within its budget
	@n=$$(wc -c < "$(BASTIDE)"); echo "bin/bastide has $$n bytes of $(LARGEST)"; test $$n -lt $(LARGEST)

cluster-tools: build
	@tools/build.sh $(KUBERNETES) $(CLIENTS) "$(TOOLS)" >/dev/null

# Many tests wait for a simulated region, so more of them run at a time than there are cores. But Kubernetes's
# programs end when they get too little processor time, so the stories, with most clusters, run alone.
# GOGC saves processor time at the cost of memory, also in those programs.
# The time-out only ends a test that hangs, with its stacks.
GOTEST := GOGC=400 go test -json -parallel 4 -timeout 60m
REPORT := go run ./tools/testreport
PACKAGES = $$(go list -tags soak ./... | grep -v /test/e2e)

# Go repeats a test only if its code, or a flag, variable or file that it read, has changed. Go does not see other
# programs, so their fingerprint goes into a flag, as the name of a test that does not exist. Without BASTIDE, a
# test program plays bastide itself, with shorter waits. See tier.Binary for the tests that run the real one.
# $(call CLUSTER,TESTS) skips some tests.
CLUSTER = BASTIDE= BASTIDE_BUILT="$$(sha256sum "$(BASTIDE)")" $(GOTEST) -tags cluster \
	-skip '$(if $(1),$(1)|)^programs-'$$(tools/needs.sh fingerprint $(KUBERNETES) $(CLIENTS))

# The slowest packages come first, so that none runs alone at the end.
SLOWEST := ./internal/talos/region ./internal/command/restore ./internal/scaleway ./internal/talos

unit: cluster-tools ## the tests near the code, of the quick and the cluster tier
	$(CLUSTER) -p 3 $(SLOWEST) $(PACKAGES) | $(REPORT)

unit-rest: cluster-tools
	chosen=$$(go run ./tools/clustertests $(SLOWEST) $$(printf '%s\n' $(PACKAGES) | sed 's/^bastide/./')) && \
		$(CLUSTER) -p 3 $$chosen | $(REPORT)

# The race detector makes a test up to ten times as long. So it watches the binary and its region through
# one life of an estate. The soak tier gives it every package too.
RACED := ^TestLifeOfANewEstate$$

race: cluster-tools ## one life of an estate, under the race detector
	CGO_ENABLED=1 $(CLUSTER) -race -run '$(RACED)' ./test/e2e | $(REPORT)

# Go's runtime wakes up every 20 microseconds in each of dozens of programs. This lets Linux round that to a millisecond.
LAZY_TIMERS := echo 1000000 2>/dev/null >/proc/self/timerslack_ns

stories: cluster-tools ## scripts of the real binary; NODES=real plays those that can be on real Talos nodes
ifeq ($(NODES),real)
	@$(MAKE) real life
else
	$(LAZY_TIMERS); $(call CLUSTER,$(RACED)) -parallel 5 ./test/e2e | $(REPORT)
endif

# The check of one change.

SCENE_FILE = $(or $(wildcard test/e2e/testdata/scenes/*/$(SCENE).txtar), \
	$(error There is no scene "$(SCENE)". Name a file of test/e2e/testdata/scenes, without its folder and .txtar))
SOAK_SCENE := $(and $(SCENE),$(findstring /soak/,$(SCENE_FILE)))
SCENE_TEST := ^Test(Long)?Scenes$$/^$(SCENE)$$
QUICK_STORIES := ^Test(Stories|EveryScriptIsInATier)$$$(if $(SCENE),|$(SCENE_TEST))

quick: needs ## lint and test the packages that differ from BASE, and play the scripts without a cluster; SCENE=name adds a scene
	@changed=$$(tools/changed.sh $(BASE) | xargs) && $(MAKE) lint quick-tests LINTED="$$changed"

quick-tests: $(if $(SOAK_SCENE),tools,cluster-tools)
	@$(CLUSTER) $(filter-out ./test/e2e,$(LINTED)) $(ALSO) | $(REPORT)
	@$(CLUSTER) -run '$(QUICK_STORIES)' ./test/e2e | $(REPORT)
	$(if $(RUN),@$(CLUSTER) -run '$(RUN)' ./test/e2e | $(REPORT))
	$(if $(SOAK_SCENE),@$(GOTEST) -count=1 -tags soak -run '$(SCENE_TEST)' ./test/e2e | $(REPORT))

generate: ## write the pages and lists that follow from the code; read the difference before you commit it
	go test -tags cluster ./internal/cli -run TestReference -update
	go test -tags cluster ./internal/estate -run TestManualHasTheTables -update
	go test -tags cluster ./internal/outcome/problem -update
	go test -tags cluster ./internal/sim -run TestCallsThatEachKeyMayMake -update
	go test -tags cluster ./test/compat -run TestOffers -update

# The soak tier. Its default parts play every test. RUN chooses tests by name, as go test -run does.
# SHARD=2/6 plays the second sixth of packages, scenes or real, so that each piece fits a hosted runner.
# MINUTES=20 starts tests only for that long; see go doc ./tools/soak.

ALL_PARTS := packages scenes real races fuzz
PARTS ?= $(if $(MINUTES),packages scenes,$(ALL_PARTS))
FUZZTIME ?= 60s
SOAK := go test -count=1 -tags soak -v -timeout 24h
CHECKOUT := $(CURDIR)

soak: ## the long tier; MINUTES=20, PARTS="torture disasters" or RUN=TestScenes/rolling chooses a part of it
	$(if $(ARGS),$(error The soak tier takes no ARGS. For the judge, run make judge ARGS=$(ARGS)))
	@tools/needs.sh soak
	@tools/soak.sh '$(COMMIT)' $(MAKE) soak-here PARTS='$(PARTS)' CHECKOUT='$(CURDIR)' BASTIDE_CACHE='$(TOOLS:%/bin=%)'

$(ALL_PARTS) torture disasters first values tofu $(if $(ARGS),,judge) life disks getting-started:
	@$(MAKE) soak PARTS=$@

soak-here:
	@go build -o bin/soak ./tools/soak
	@MAKEFLAGS= exec bin/soak -checkout "$(CHECKOUT)" -run '$(RUN)' -parallel '$(or $(JOBS),3)' -nodes '$(NODES)' \
		-shard '$(SHARD)' -minutes '$(or $(MINUTES),0)' -timeout '$(or $(TIMEOUT),0)' -fuzztime '$(FUZZTIME)' $(PARTS)

soak-summary: ## which tests of the soak tier have passed, failed or never run, according to tools/soak/soak.tsv
	@go run ./tools/soak -summary -nodes '$(NODES)' -run '$(RUN)' $(PARTS) $(if $(filter file,$(origin PARTS)),disks)

tools: cluster-tools ## what only tests need: a Kubernetes control plane, kubectl, scw, Helm, talosctl and the installers of Talos
	@tools/build.sh talosctl installer installer-1.14 "$(TOOLS)"

nodes: ## programs of real Talos nodes: Talos itself, etcd, Kubernetes, containerd
	@tools/build.sh $(KUBERNETES) $(NODE) "$(TOOLS)"
	-@tools/debian.sh "$(TOOLS)"

cilium: nodes ## the real Cilium and gVisor for real nodes
	@tools/needs.sh cilium
	@tools/build.sh $(CILIUM) runsc containerd-shim-runsc-v1 "$(TOOLS)"

packages: ## the tests near the code, with whole tables and random seeds
scenes: ## all scripts, disasters and kills of the real binary
real: ## the scenes on real Talos nodes
races: ## the first two tiers' tests near the code, under the race detector
fuzz: ## each fuzz target in turn for FUZZTIME; their seeds run in the quick tier

histories: cluster-tools ## search for ways to lose data, in process and on a cluster; MINUTES=30, SEED=1, LEVELS=process
	@tools/histories.sh '$(or $(MINUTES),10)' '$(SEED)' $(or $(LEVELS),process cluster)

# Short cuts to parts of packages and scenes.

torture: ## kill commands at every change in turn, before and after it
disasters: ## every fault that rehearse --fault knows, and every scene
first: ## first configurations of 120 simulated nodes; NODES=real: of 52 real ones
values: ## a wrong value of each kind costs one control plane node
tofu: ## OpenTofu with the official provider; it needs tofu, and the provider's path in BASTIDE_TOFU_PROVIDER
judge: ## ask real and simulated nodes the same questions, and say how they differ
life: ## real Talos nodes: a whole life, up --try, both rotations, the form of 1.14, a public estate, restores, an operator, metrics
disks: ## real Talos under qemu: encrypted disks, pods, upgrades and WireGuard; RUN=TestRealDisks/reboot chooses a scenario
getting-started: ## rehearse what init writes, and play the manual from Getting started to the checklist

# With ARGS, such as -update, the judge writes into the checkout.
ifdef ARGS
judge: build nodes
	$(SOAK) -run '^TestRealNodes$$' ./internal/sim/judge $(ARGS)
endif

PAGE_SCENES = $(shell grep -rlE '^(\[[^ ]+\] )*page ' test/e2e/testdata | sed 's|.*/||; s|\.txtar$$||' | paste -sd '|')

samples: cluster-tools ## let the scenes write the samples and pictures of the manual; RUN chooses scenes
	$(SOAK) -parallel 2 -run '$(or $(RUN),^Test(Stories|Scenes|LongScenes)$$/^($(PAGE_SCENES))$$)' ./test/e2e -update

# Benchmarks.

bench: cluster-tools ## plan, up, upgrade, add-ons, size and start as ratios within one run; it takes an hour
	$(SOAK) -run '^TestSpeedOfAddOns$$' ./internal/talos/region
	go test -run '^$$' -bench . -benchmem ./internal/plan
	go test -tags cluster -run '^$$' -bench . -benchtime 3x ./internal/image/rescue
	go test -run '^$$' -bench PodMemory -benchtime 1x -timeout 30m ./internal/backup/offsite
	$(SOAK) -run '^$$' -bench Rounds -benchtime 1000x ./test/e2e
	$(SOAK) -run '^$$' -bench 'MemoryOfThePod|Twin|Customers' -benchtime 1x ./test/e2e
	go run ./test/bench -binary "$(BASTIDE)" $(ARGS)

bench-nodes: build cilium ## what a dead or replaced node costs visitors and kubelets, on real nodes; it needs root and BASTIDE_TEST_CHARTS
	$(SOAK) -run '^$$' -bench '$(or $(RUN),DeadNode|Heartbeats)' -benchtime 1x ./test/e2e

bench-plan: cluster-tools ## plan, status and up on the production checklist's estate, next to OpenTofu if it is installed
	go run ./test/bench -binary "$(BASTIDE)" -nodes= -up=false -roll 0 -runs 3 $(ARGS)

bench-daily: cluster-tools ## a release, status, a backup and other commands of every day, next to Helm and kubectl
	go run ./test/bench -binary "$(BASTIDE)" -daily $(ARGS)

bench-image: ## a compressed disk to a qcow2 file in a store, against zstd, qemu-img and aws; it needs these, 12 GB and an idle machine
	go run ./test/bench/image $(ARGS)
