# `make help` lists the targets. build, demo and test need only Go; docs/dev/testing.md describes the checks.
GO       ?= go
PREFIX   ?= /usr/local
VERSION  ?= $(shell packaging/version.sh)
COMMIT   ?= $(shell packaging/version.sh commit)

# All is compiled with the flags of the packages, so that each module is compiled once for each architecture. Only the
# race detector needs C.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -buildvcs=false

# The packages, and everything that checks or measures them, use the Go of the release, which Go downloads by itself.
# A first look at the project needs no download, as long as only these targets are named.
RELEASE_GO ?= $(shell sed -n 1p packaging/go-version)
ifneq ($(filter-out build demo test unit lint help clean,$(MAKECMDGOALS)),)
export GOTOOLCHAIN := $(RELEASE_GO)
endif

# The three tiers. Each word is a target below.
COMMIT_CHECK  := race cross worlds scenarios
RELEASE_CHECK := lint $(COMMIT_CHECK) upgrade speed
SUITES        := extended-boards extended-systemd extended-speed applications soak life postgresql chaos fuzz sim \
	sim-rollouts sizing recipes arm64 rebuild

REPORT   := $(GO) run ./tools/testreport
# These fail if no test ran. A unit test may skip for lack of root or a program; in any other suite it fails.
UNITTEST := $(REPORT) run $(GO) test
GOTEST   := MUSTER_REQUIRE_BOARDS=1 $(UNITTEST)
QUEUE    := MUSTER_REQUIRE_BOARDS=1 $(REPORT) scenarios
# A search or a benchmark prints its steps, and never uses a stored result.
AFRESH   := $(GOTEST) -count=1 -v -timeout 0

# $(call need,PROGRAM,PACKAGES) fails without the program.
need = command -v $(1) >/dev/null || { echo "make $@ needs $(1); run: apt-get install $(2)" >&2; exit 1; }

TARGETS := $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' Makefile)
.PHONY: $(TARGETS)

build: ## the agent for this machine: bin/agent
	$(GO) build -ldflags '-s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)' -o bin/agent ./cmd/agent

# The script builds only what is missing, so that `make build deb; sudo make install` needs no Go as root.
install: ## agent, and muster as a link to it, in PREFIX/bin; the boards' packages in PREFIX/share/muster; DESTDIR=DIR for a staging tree
	@MAKE='$(MAKE_COMMAND)' packaging/install.sh "$(DESTDIR)$(PREFIX)"

demo: build ## a fleet on loopback addresses, live
	bin/agent demo

picture: ## docs/page.png for the README, from the page of a fleet on namespace boards (root)
	rm -rf bin/picture && mkdir -p bin/picture
	MUSTER_LONG=1 $(AFRESH) -artifacts -outputdir $(CURDIR)/bin/picture -run '^TestPage_FromHealthyToNoQuorum$$' \
		./integration/scenarios/diagnosis
	cp $$(find bin/picture -name healthy-1280.png) docs/page.png

help: ## this list
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "%-17s %s\n", $$1, $$2 }' Makefile

clean: ## removes bin and dist
	rm -rf bin dist

# The scripts behind install and the packages check Go themselves, and only when they are about to compile.
$(filter-out need-go help clean install deb release lintian repo,$(TARGETS)): need-go
need-go:
	@packaging/need_go.sh $(GO)

# Packages

deb: ## the packages and card folders for arm64, amd64 and armhf: dist/muster_VERSION_ARCH.deb, dist/card-ARCH
	packaging/build.sh

release: ## all that an owner downloads, checked for known vulnerabilities: dist/release; LINUX=arm64 MACOS= for fewer architectures, VULNDB=DIR without the internet
	packaging/release.sh

lintian: deb ## the packages of `make deb`: all tags of whatever severity
	@$(call need,lintian,lintian)
	packaging/lintian.sh

repo: deb ## a signed apt repository of all packages in dist: dist/repo
	packaging/repo.sh

# testreport would take the new record for an edit of the sources.
record-release: ## releases/COMMIT: the cards and the profile keys of RELEASE=COMMIT, which later versions are held to (root)
	@test -n "$(RELEASE)" || { echo "name the commit: make record-release RELEASE=COMMIT"; exit 2; }
	mkdir -p releases/$(RELEASE)
	git grep -h '^### `' $(RELEASE) -- 'docs/*profile.md' | cut -d'`' -f2 >releases/$(RELEASE)/profile-keys.txt
	MUSTER_REQUIRE_BOARDS=1 MUSTER_RECORD=$(RELEASE) MUSTER_BEFORE=$(RELEASE) \
		$(GO) test -count=1 -v -run TestRecordRelease ./integration/scenarios/releases

# The checks

# Beside test-all this does nothing, because that runs the same tests with the race detector.
test: $(if $(filter test-all,$(MAKECMDGOALS)),,unit) ## the unit tests: needs only Go, and no root

test-all: ## checks a commit; a second run repeats only what has changed or failed (root)
	@MUSTER_REQUIRE_BOARDS=1 $(REPORT) stages $(COMMIT_CHECK)

release-check: ## test-all with the long scenarios, upgrades from the last release, and the limits on speed (root)
	@MUSTER_REQUIRE_BOARDS=1 MUSTER_LONG=1 $(REPORT) stages $(RELEASE_CHECK)

FOR      ?= 6h
SEARCHES ?= $(SUITES)
# With one of these settings a suite checks only some cases, or the last release. That must not be recorded as its pass.
PARTIAL   = $(strip $(foreach name,RUN RECIPE STEPS RELEASED,$(if $(filter-out .,$($(name))),$(name))))
search: ## the open-ended suites in turn, with new seeds; FOR=90m starts none after that time (root)
	$(if $(PARTIAL),$(error make search records whole suites only; unset $(PARTIAL), or run the suite's own target))
	@$(REPORT) search '$(FOR)' integration/searched.txt '$(VERSION)' '$(SUITES)' $(SEARCHES)

# The stages of a commit's check

# The scripts that set up applications.
SETUPS = $(shell grep -rlE '^\#( shellcheck shell=|!/bin/(ba)?sh)' packaging/applications)

lint: ## gofmt, go vet, go fix, staticcheck, and shellcheck for the applications' setups
	@$(call need,shellcheck,shellcheck)
	shellcheck --external-sources $(SETUPS)
	@out=$$("$$($(GO) env GOROOT)/bin/gofmt" -l .) && test -z "$$out" || { echo "gofmt would change: $$out"; exit 1; }
	$(GO) vet ./...
	$(GO) fix -diff ./...
	$(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2 ./...

# The builds fill Go's cache. Otherwise several scenarios would compile the same code at the same time.
cross: ## compiles the command as the packages have it, and type-checks it for 32-bit ARM and for macOS
	. packaging/common.sh; build arm64 /dev/null && build amd64 /dev/null
	$(GOTEST) -run '^TestAgent$$' ./tools/typecheck

# The packages whose tests need root or boards, and those of pure code, in which the race detector has nothing to find.
SCENARIOS := integration/containers packaging integration/emulated $(filter-out %/internal,$(wildcard integration/scenarios/*)) \
	integration/boards integration/fleet
PURE      := bootstrap agent/internal/sim
# The slowest packages start first.
SLOWEST   := bootstrap/etcd agent cmd/agent discovery cmd/agent/internal/commands/start
UNITS      = $(SLOWEST) $(filter-out $(SLOWEST) $(SCENARIOS) $(PURE),$(shell $(GO) list ./... | cut -d/ -f2-))
# The race detector compiles each package once more, and slows its tests several times. So a commit's check uses it only
# for packages that start goroutines or have locks. It leaves out the commands, which end after one request, the rigs,
# and three packages whose tests take minutes with it. The tests of package agent run much of their code.
SLOW_RACED := bootstrap/etcd agent/snapshots agent/page
CONCURRENT = $(filter-out cmd/agent/internal/commands/% integration/% tools/% $(SLOW_RACED),$(foreach dir,$(UNITS),$(if $(shell \
	grep -lE --exclude='*_test.go' '^\s*go |\.Go\b|AfterFunc|sync\.(RW)?Mutex|"sync/atomic"' $(dir)/*.go),$(dir))))
RACED      = $(if $(MUSTER_LONG),$(UNITS),$(CONCURRENT))
# These tests below cmd/agent run separately, without the race detector. The first two take minutes with it. The others
# read the manual or the whole tree, and would otherwise repeat the package after any edit.
UNRACED   := ^Test(OwnerKeyWithAPassphrase|HintsRun|HintsAreFound|Arrows|Documents|SourcesName|IndexLists|GoingBackNames
UNRACED   := $(UNRACED)|UpgradingEtcd|OwnersFind|WhatEtcdLogs|ReferenceOf|AlertsFollow|ManualLists|HintsSuit)
# Tests that start etcd wait more than they work. They use a plain agent as the server, because that is much faster.
# lint runs go vet, which would otherwise analyze all modules again for the race detector.
UNIT      := MUSTER_CHILD=$$($(REPORT) agent) $(UNITTEST) -vet=off -short -p 4 -parallel 6 -timeout 40m

unit: ## the tests of all packages but the scenarios and the simulation, with -short
	$(UNIT) -skip '^TestEveryCombination' $(addprefix ./,$(UNITS) bootstrap)

race: ## unit, with the race detector for the concurrent packages; MUSTER_LONG=1 for all; needs a C compiler
	@$(call need,cc,gcc libc6-dev)
	CGO_ENABLED=1 $(UNIT) -race -skip '$(UNRACED)' $(addprefix ./,$(RACED))
	$(if $(MUSTER_LONG),,$(UNIT) -skip '$(UNRACED)' $(addprefix ./,$(filter-out $(CONCURRENT),$(UNITS))))
	$(UNIT) -run '$(UNRACED)' ./cmd/agent ./cmd/agent/internal/commands/change

# The worlds are garbage soon. To collect it less often takes a third less time.
WORLDS := GOGC=400 $(GOTEST) -vet=off -timeout 2h

worlds: ## the decisions in every combination of facts, all interleavings of foundings, and the simulation with its planted faults
	$(WORLDS) -parallel 2 $(addprefix ./,$(PURE) bootstrap/founding agent/internal/rollouts/decision)

RUN ?= .
scenarios: ## the scenarios on boards and the package's tests; RUN=SeatReplace for some, MUSTER_LONG=1 adds the long ones (root)
	@$(QUEUE) '$(RUN)' $(SCENARIOS)

# The further stages of a release's check

upgrade: ## fleets of the last release, upgraded while a client writes, rolled back, and mixed with today's; 0.5.0, refused while it runs and upgraded while it is stopped (root)
	@MUSTER_LONG=1 $(QUEUE) 'FromTheVersionBefore|TurnsAccessControlOn|FromTheOldestRelease|OfTheOldestRelease|OfTheLastRelease|MixedVersions|TooOld_' $(SCENARIOS)

speed: ## the limits on gaps and speed, one scenario at a time; needs an idle machine (root)
	@MUSTER_LONG=1 MUSTER_SPEED=1 $(QUEUE) '$(RUN)' $(SCENARIOS) discovery

# The searches. SEED=N repeats one.

SEED     ?= 1
SOAK     ?= 1h
LIFE     ?= 1h
ROUNDS   ?= 50
SEEDS    ?= 10000
RECIPE   ?= .
# Counted, because a fuzz run that ends by time now and then fails for just that.
FUZZTIME ?= 20000x
FUZZ     := $(GOTEST) -run '^$$' -fuzztime $(FUZZTIME) -fuzzminimizetime 20x -fuzz

# The scenarios for which the release check has no time. Together they take hours, and a search records only a suite that
# has ended, so they are three suites.
EXTENDED := MUSTER_LONG=1 MUSTER_EXTENDED=1

extended-boards: ## the extended scenarios on namespace boards; RUN=Recover for some (root)
	@$(EXTENDED) $(QUEUE) '$(RUN)' $(filter-out integration/containers,$(SCENARIOS))

extended-systemd: ## the extended scenarios in containers; RUN=PostgreSQL for some (root)
	@$(EXTENDED) $(QUEUE) '$(RUN)' integration/containers

extended-speed: ## the limits on gaps and speed of the extended scenarios; needs an idle machine (root)
	@$(EXTENDED) MUSTER_SPEED=1 $(QUEUE) '$(RUN)' $(SCENARIOS)

applications: ## PostgreSQL, Kubernetes, locks, logins and watches through all routine work; needs an idle machine; STEPS='restart|seat' for some steps, RELEASED=1 for the last release, LARGE=1 for large values (root)
	MUSTER_SPEED=1 $(GOTEST) -v -timeout 40m -run '^TestApplications' ./integration/containers \
		$(if $(STEPS),-steps '$(STEPS)') $(if $(RELEASED),-released) $(if $(LARGE),-large)

soak: ## five small boards under writers and faults for an hour, with no command typed; SOAK=10m for another length (root)
	MUSTER_SPEED=1 $(AFRESH) -run '^TestSoak' ./integration/scenarios/soak -soak $(SOAK) -soak-seed $(SEED)

life: ## the package under systemd on unequal boards, while an owner and the world act by seed; LIFE=10m for another length (root)
	$(AFRESH) -run '^TestLife$$' ./integration/containers -life $(LIFE) -life-seed $(SEED)

postgresql: ## PostgreSQL on four boards under a client, faults and commands for an hour; SOAK=10m for another length (root)
	$(AFRESH) -run '^TestPostgreSQLSoak$$' ./integration/containers -postgresql-soak $(SOAK) -postgresql-seed $(SEED)

chaos: ## many foundings disturbed at random moments (root), and recoveries from a server killed under load; ROUNDS=1000 overnight
	MUSTER_LONG=1 MUSTER_ROUNDS=$(ROUNDS) MUSTER_SEED=$(SEED) $(AFRESH) -run FoundingDisturbed ./integration/scenarios/founding
	MUSTER_ROUNDS=$(ROUNDS) $(AFRESH) -run TestRemakeLosesNothing ./bootstrap/etcd

fuzz: ## what is read from outside or from a disk: profiles, gossip, beacons, founding messages, requests, state files, logs
	$(FUZZ) FuzzLog ./bootstrap/etcd/internal/datafile
	$(FUZZ) FuzzParse ./profiles
	$(FUZZ) FuzzMaskSecrets ./profiles
	$(FUZZ) FuzzReadMetadata ./discovery
	$(FUZZ) FuzzDecodeMetadata ./bootstrap
	$(FUZZ) FuzzFilter ./discovery
	$(FUZZ) FuzzBeacon ./discovery
	$(FUZZ) FuzzStep ./bootstrap/founding
	$(FUZZ) FuzzControlSocket ./agent/control
	$(FUZZ) FuzzStateFile ./agent/statedir

sim: ## a fleet in memory around the real decisions, with faults by seed; SEEDS=1000000 overnight
	GOGC=400 $(AFRESH) -run '^TestSimulation$$' ./agent/internal/sim -from $(SEED) -seeds $(SEEDS)

sim-rollouts: ## the simulation with rollouts that are harmless, fail at once or late, or kill their board; a tenth of SEEDS
	GOGC=400 $(AFRESH) -run '^Test.*Rollouts$$' ./agent/internal/sim -from $(SEED) -seeds $$((($(SEEDS) + 9) / 10))

sizing: ## the tables of docs/start/sizing.md under real memory limits: the data, each greedy client, and a mix of all; MIX=1m for a shorter mix (root)
	MUSTER_SEED=$(SEED) $(AFRESH) -run '^TestSizing' ./integration/scenarios/capacity -sizing $(if $(MIX),-mix $(MIX))

recipes: ## docs/recipes, typed on three boards with the real programs, which it fetches; then power cuts, a move, an upgrade; RECIPE=go.md for one (root)
	MUSTER_SPEED=1 MUSTER_RECIPES='$(RECIPE)' $(AFRESH) -run '^TestRecipes$$' ./integration/containers

arm64: ## a stock card on an emulated Raspberry Pi, with Debian's kernel and power cuts, and a fleet of three emulated machines (root)
	$(AFRESH) -run 'TestBoard|TestFleet' ./integration/emulated -machines

rebuild: ## the package is built with an empty build cache, and must have the same bytes (root)
	MUSTER_LONG=1 MUSTER_EMPTY_CACHE=1 $(AFRESH) -run '^TestPackages$$' ./packaging

# Benchmarks

bench: ## one benchmark of integration/bench, such as BENCH=Found; docs/dev/testing.md lists them (root)
	@test -n "$(BENCH)" || { echo "name one: make bench BENCH=NAME"; sed -n 's/^func Benchmark\(\w*\).*/  \1/p' integration/bench/*.go; exit 2; }
	$(AFRESH) -run '^$$' -bench '^Benchmark$(BENCH)' -benchtime 1x ./integration/bench

scale: ## fleets of 5, 20 and 50 boards on this machine: how long they take to be whole, and what an idle board costs; 50 on one processor; a decision with up to 5,000 boards; 200 and 500 boards that gossip for ten minutes with losses (root)
	$(AFRESH) -run '^$$' -bench Scale -benchtime 1x ./integration/bench
	$(AFRESH) -run '^$$' -bench Overload -benchtime 1x -exec 'taskset -c 0' ./integration/bench
	$(AFRESH) -run '^$$' -bench Decide ./bootstrap
	$(AFRESH) -run '^$$' -bench ManyBoards -benchtime 1x ./discovery
	MUSTER_BOARDS=200 MUSTER_SECONDS=600 $(AFRESH) -run '^TestManyBoards$$' ./discovery
	MUSTER_BOARDS=500 MUSTER_SECONDS=600 $(AFRESH) -run '^TestManyBoards$$' ./discovery

# The cards lie in memory, or all boards would wait for the journal of one disk.
large-fleet: ## 150 agents, two started a second: founding, a power cut of all, idle cost, a rollout; MUSTER_BOARDS=30 for fewer (root)
	TMPDIR=/dev/shm $(AFRESH) -run '^$$' -bench LargeFleet -benchtime 1x ./integration/bench

size: ## stripped arm64 binary, memory of agent, etcd child and standby
	$(AFRESH) -run '^TestSize$$' ./integration/bench -size
