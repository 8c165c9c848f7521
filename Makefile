# `make help` lists the targets. build, demo and test need only Go; docs/dev/testing.md says what the others need.
GO       ?= go
PREFIX   ?= /usr/local
VERSION  ?= $(shell packaging/version.sh)
COMMIT   ?= $(shell packaging/version.sh commit)
LDFLAGS   = -s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)
BUILD     = $(GO) build -ldflags '$(LDFLAGS)'
# The ones that take longest come first.
SLOWEST  := muster/bootstrap/etcd muster/agent muster/cmd/agent muster/discovery
UNITS    := $(SLOWEST) \
	$(filter-out $(SLOWEST),$(shell $(GO) list ./... 2>/dev/null | grep -v -e /integration -e /packaging)) \
	./integration/workload ./integration/atonce ./integration/outside ./integration/bench ./integration/attacker
# Tests of cmd/agent that take minutes with the race detector: scrypt in 1 GiB, and 150 starts of the command.
UNRACED  := ^(TestOwnerKeyWithAPassphrase|TestHintsRun)$$
# Tests of which unit runs a part, and explore the whole.
EXPLORED := TestAgreement|TestCheckerCanFail
RULES    := TestRulesHoldInEveryCombination
# Tests in ./integration that need an earlier release; the first release has no doctor, and issues no certificates.
UPGRADES := FromTheVersionBefore|OlderReleaseIsFound
MIXED    := TestDoctor_MixedVersions|TestProxy_OlderBoard
BOARDS   := ./integration ./integration/fleet ./integration/boards
# Counted, because a fuzz run that ends by time now and then fails for just that.
FUZZTIME ?= 20000x
FUZZ      = $(GOTEST) -run '^$$' -fuzztime $(FUZZTIME) -fuzzminimizetime 20x -fuzz
ROUNDS   ?= 50
SEEDS    ?= 10000
SOAK     ?= 1h
LIFE     ?= 1h
SEED     ?= 1
# The Debian release of the boards with systemd: bullseye, bookworm or trixie.
SUITE    ?= bookworm
# Which of docs/recipes are typed: a regular expression.
RECIPE   ?= .
# Which steps `make applications` takes: a regular expression.
STEPS    ?= .
# The revisions from which boards are upgraded: all releases.
BEFORE   ?= $(patsubst releases/%/,%,$(wildcard releases/*/))
# The last numbered release. integration/containers/package_test.go names it too.
LAST     := 571f567
# Pure code, in which the race detector has nothing to find. sim-short and conformance run the second package.
PURE     := muster/bootstrap muster/agent/internal/sim
# Boards wait more than they work, and so do tests that start etcd.
PARALLEL ?= 7
WAITING  := -p 4 -parallel 6 -timeout 40m
# The worlds of simulation and exploration are garbage soon. To collect it less often takes a third less time.
WORLDS    = GOGC=400 $(GOTEST) -count=1
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
# Within a release check, the fingerprint of the working tree. WITHOUT names stages to leave out.
TREE     :=
WITHOUT  :=
# The stages record their durations and their tests' results here.
RECORDS  := $(if $(TREE),bin/release-check/$(TREE),bin/test)
# The long suites leave little processor time to the background.
PATIENCE := $(if $(TREE),24h,30m)
REPORT   := $(GO) run ./tools/testreport
RESULTS  := -
# Both fail if no test ran. A unit test may skip for lack of root or a program; in any other suite it fails.
UNITTEST := $(REPORT) run $(RESULTS) $(GO) test
GOTEST   := MUSTER_REQUIRE_BOARDS=1 $(UNITTEST)
ALL      := $(filter test-all,$(MAKECMDGOALS))
# At idle priority a process gets only the processor time that others leave unused.
IDLE      = $(REPORT) idle $(if $(shell command -v chrt),chrt --idle 0,nice -n 19)

# $(call need,PROGRAM,PACKAGES) fails without the program.
need = command -v $(1) >/dev/null || { echo "make $@ needs $(1); run: apt-get install $(2)" >&2; exit 1; }

# $(call stages,TARGETS[,NOTE]) makes the targets in order, records each, and stops at the first that fails. In a
# release check it goes on, and leaves out those that have passed.
stages = $(REPORT) stages -make '$(MAKE)' -note '$(2)' -tree '$(TREE)' $(RECORDS) $(filter-out $(WITHOUT),$(1))

# $(call elsewhere,PATTERN) leaves out tests that another stage of a release check runs, in the same or a longer form.
elsewhere = $(if $(TREE),-skip '$(1)')

# $(call from-each,REVISIONS) COMMAND runs a command with the agent of each revision, three at a time.
from-each = printf '%s\n' $(1) | xargs -r -P 3 -I REVISION env MUSTER_BEFORE=$(CURDIR)/bin/agent-REVISION

# All is compiled with the flags of the packages, so that each module is compiled once for each architecture. Only the
# race detector needs C.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -buildvcs=false

# What has passed with other values of these does not count for a release check.
SETTINGS := SEEDS ROUNDS SOAK LIFE SEED SUITE RECIPE STEPS RELEASED LARGE MIX BEFORE MUSTER_AGENT MUSTER_ACCESS \
	MUSTER_BOARDS MUSTER_SECONDS
release-check: export MUSTER_SETTINGS := $(foreach name,$(SETTINGS),$(name)=$($(name))) \
	$(if $(filter file,$(origin FUZZTIME)),,$(FUZZTIME))

# The stages: FIRST; then WAITERS; then LAST_ONES, which measure gaps or memory. WORKERS run beside them at idle priority.
# Fuzzing takes an input that waits 10 s for a deadlock, so it cannot run at idle priority.
ifeq ($(TREE),)
WAITERS   := api conformance deb-test upgrade-short boards-short
WORKERS   := cross explore sim-short
LAST_ONES := gossip containers arm64-demo
else
FIRST     := race
WAITERS   := api conformance deb-test boards chaos fuzz
WORKERS   := lint cross explore layouts sim sim-rollouts sim-short
LAST_ONES := upgrade cards recipes gossip containers adoption rollouts applications sizing arm64-demo arm64 soak life
export MUSTER_LONG := 1
export MUSTER_REQUIRE_BOARDS := 1
endif

.PHONY: build install demo picture help test test-all release-check release-stages foreground background last lint cross unit \
	race gossip explore layouts fuzz sim sim-rollouts sim-short conformance boards boards-short soak life api \
	upgrade upgrade-short record-release agent-before adoption containers cards rollouts arm64 arm64-demo deb release \
	deb-test lintian repo recipes applications chaos bench scale crowd size sizing clean

build: ## the agent for this machine: bin/agent
	$(BUILD) -o bin/agent ./cmd/agent

# Builds only if bin/agent is missing or stale, so that `make build; sudo make install` needs no Go as root.
install: ## agent, and muster as a link to it, in PREFIX/bin; DESTDIR=DIR for a staging tree
	@test -x bin/agent && test -z "$$(find . -newer bin/agent \( -name '*.go' -o -name go.mod -o -name VERSION \))" || \
		$(MAKE) --no-print-directory build
	install -D -m 0755 bin/agent "$(DESTDIR)$(PREFIX)/bin/agent"
	ln -sf agent "$(DESTDIR)$(PREFIX)/bin/muster"

demo: build ## a fleet on loopback addresses, live
	bin/agent demo

picture: ## docs/page.png for the README, from the page of a fleet on namespace boards (root)
	rm -rf bin/picture && mkdir -p bin/picture
	MUSTER_LONG=1 $(GOTEST) -count=1 -artifacts -outputdir $(CURDIR)/bin/picture -run '^TestPage_FromHealthyToNoQuorum$$' ./integration
	cp $$(find bin/picture -name healthy-1280.png) docs/page.png

help: ## this list
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "%-15s %s\n", $$1, $$2 }' Makefile

# Before test-all the same tests run with the race detector, so that no package runs twice.
test: ## the unit tests: needs only Go, and no root
	@rm -rf $(RECORDS); mkdir -p $(RECORDS)
	+@$(if $(ALL),export MUSTER_REQUIRE_BOARDS=1;) $(call stages,$(if $(ALL),race,unit))
	@$(if $(ALL),,echo; $(REPORT) summary $(RECORDS))

test-all: test ## test with the race detector, then the short form of each suite; lists the skipped tests (root)
	@$(MAKE) --no-print-directory -j2 foreground background
	+@$(call stages,$(LAST_ONES))
	@echo; $(REPORT) summary $(RECORDS)

release-check: ## every suite once, in its long form; goes on where it stopped; WITHOUT='soak life' leaves those for later (root)
	@tree=$$($(REPORT) tree) && $(MAKE) --no-print-directory release-stages TREE=$$tree

release-stages:
	@mkdir -p $(RECORDS)
	@$(MAKE) --no-print-directory -j2 background last
	@echo; $(REPORT) summary $(RECORDS) $(FIRST) $(WAITERS) $(WORKERS) $(LAST_ONES)

last: foreground
	+@$(call stages,$(LAST_ONES))

foreground:
	+@$(call stages,$(if $(TREE),$(FIRST)) $(WAITERS))

# These stages only compute and use no real clock. They take the processor time that the boards leave while they wait.
# Their output waits for their end, except in a release check, where each stage has a log.
background:
	+@$(IDLE) $(call stages,$(WORKERS),in the background) \
		$(if $(TREE),,>$(RECORDS)/background.log 2>&1; status=$$?; cat $(RECORDS)/background.log; exit $$status)

lint: ## gofmt, go vet, staticcheck
	@out=$$("$$($(GO) env GOROOT)/bin/gofmt" -l .) && test -z "$$out" || { echo "gofmt would change: $$out"; exit 1; }
	$(GO) vet ./...
	$(GO) run $(STATICCHECK) ./...

cross: ## type-checks the command and all its dependencies for 32-bit ARM and for macOS
	$(GO) run ./tools/typecheck linux/arm ./cmd/agent
	$(GO) run ./tools/typecheck darwin/arm64 ./cmd/agent

unit: build ## the tests of all packages but boards, packaging and the simulation, with -short
	MUSTER_CHILD=$(CURDIR)/bin/agent $(if $(RACE),CGO_ENABLED=1) $(UNITTEST) $(RACE) -short $(WAITING) \
		$(if $(RACE),-skip '$(UNRACED)$(if $(TREE),|^TestManyBoards$$|$(EXPLORED)|$(RULES))') $(filter-out $(PURE),$(UNITS))
	$(if $(RACE),MUSTER_CHILD=$(CURDIR)/bin/agent $(UNITTEST) -short -run '$(UNRACED)' muster/cmd/agent)
	$(UNITTEST) -short -skip $(if $(TREE),'TestEveryCombination|TestEveryLayoutComesToRest',TestEveryCombination) muster/bootstrap

race: ## unit with the race detector, which needs a C compiler
	@$(call need,cc,gcc libc6-dev)
	@$(MAKE) --no-print-directory unit RACE=-race

gossip: ## 40 boards gossip with losses, and none is taken for dead; needs an idle processor (root)
	$(GOTEST) -count=1 -run '^TestManyBoards$$' ./discovery

explore: ## the founding agreement in all interleavings of small worlds, every combination of facts; EXPLORE=-full for the largest
	$(WORLDS) -v -timeout $(PATIENCE) -parallel 2 -run '$(EXPLORED)' ./bootstrap/founding $(if $(TREE),-full,$(EXPLORE))
	$(WORLDS) -v -timeout $(PATIENCE) -run TestEveryCombination ./bootstrap
	$(if $(TREE),$(WORLDS) -v -timeout $(PATIENCE) -run '$(RULES)' ./agent/internal/rollouts/decision)

layouts: ## the seats in every layout of up to nine boards in up to four zones, with never_vote and absent boards
	MUSTER_LONG=1 $(WORLDS) -v -timeout 24h -run TestEveryLayoutComesToRest ./bootstrap

fuzz: ## what is read from outside or from a disk: profiles, gossip, beacons, founding messages, requests, state files, logs
	$(FUZZ) FuzzLog ./bootstrap/etcd
	$(FUZZ) FuzzParse ./profiles
	$(FUZZ) FuzzMaskSecrets ./profiles
	$(FUZZ) FuzzReadBadge ./discovery
	$(FUZZ) FuzzDecodeBadge ./bootstrap
	$(FUZZ) FuzzFilter ./discovery
	$(FUZZ) FuzzBeacon ./discovery
	$(FUZZ) FuzzStep ./bootstrap/founding
	$(FUZZ) FuzzControlSocket ./agent/control
	$(FUZZ) FuzzStateFile ./agent/statedir

sim: ## a fleet in memory around the real decisions, with faults by seed; SEEDS=1000000 overnight
	$(WORLDS) -v -timeout 24h -run '^TestSimulation$$' ./agent/internal/sim -seeds $(SEEDS)

sim-rollouts: ## the simulation with rollouts that are harmless, fail at once or late, or kill their board; SEEDS=1000 takes minutes
	$(WORLDS) -v -timeout 24h -run '^Test.*Rollouts$$' ./agent/internal/sim -seeds $(if $(TREE),1000,$(SEEDS))

sim-short: ## 400 seeds, some rollouts, the fixed scenarios and the planted faults
	$(if $(TREE),,$(MAKE) sim SEEDS=400)
	$(WORLDS) -timeout $(PATIENCE) -parallel 4 -skip '^(TestSimulation|TestEtcdConforms$(if $(TREE),|Test.*Rollouts))$$' ./agent/internal/sim

conformance: ## real etcd servers, held to the same suite as the simulation's fake etcd
	$(GOTEST) -count=1 -parallel 4 -run '^TestEtcdConforms$$' ./agent/internal/sim

boards: ## all scenarios on namespace boards (root)
	MUSTER_LONG=1 $(GOTEST) -count=1 -timeout 120m -parallel $(PARALLEL) \
		$(call elsewhere,Adopt|$(UPGRADES)|$(MIXED)|FoundingDisturbed|^TestSizing|^TestSoak$$) $(BOARDS)

boards-short: ## boards without the scenarios that take minutes (root)
	$(GOTEST) -count=1 -timeout 40m -parallel $(PARALLEL) $(BOARDS)

soak: ## five small boards under writers and faults for an hour, with no command typed; SOAK=10m SEED=2 for another run (root)
	$(GOTEST) -count=1 -v -timeout 0 -run '^TestSoak$$' ./integration -soak $(SOAK) -soak-seed $(SEED)

life: ## the package under systemd on unequal boards, while an owner and the world act by seed; LIFE=10m SEED=2 for another run (root)
	MUSTER_ROLLOUTS=1 MUSTER_SUITE=$(SUITE) $(GOTEST) -count=1 -v -timeout 0 -run '^TestLife$$' ./integration/containers -life $(LIFE) -life-seed $(SEED)

api: ## the exported Go names against those of each release
	@$(call need,xz,xz-utils)
	releases/api.sh check

upgrade: ## a fleet of each release, upgraded while a client writes, and rolled back; `agent upgrade` both ways; BEFORE=REVISION for another (root)
	set -e; for revision in $(BEFORE); do \
		$(MAKE) --no-print-directory agent-before BEFORE=$$revision; mv bin/agent-before bin/agent-$$revision; \
	done
	$(call from-each,$(BEFORE)) $(GOTEST) -count=1 -timeout 15m -run '$(UPGRADES)' ./integration
	$(call from-each,$(filter-out c8966a9,$(BEFORE))) MUSTER_LONG=1 $(GOTEST) -count=1 -timeout 15m -run '$(MIXED)' ./integration
	$(if $(TREE),,MUSTER_ROLLOUTS=1 MUSTER_SUITE=$(SUITE) $(GOTEST) -count=1 -v -timeout 15m -run TestRolloutUpgradeAll ./integration/containers)

upgrade-short: ## a fleet of the last release, upgraded while a client writes, and rolled back (root)
	@$(call need,git,git)
	$(MAKE) --no-print-directory agent-before BEFORE=$(LAST)
	MUSTER_BEFORE=$(CURDIR)/bin/agent-before $(GOTEST) -count=1 -run '^TestRestartAsked_FromTheVersionBefore$$' ./integration

record-release: ## releases/COMMIT: the exported names and the cards of RELEASE=COMMIT, which later versions are held to (root)
	@test -n "$(RELEASE)" || { echo "name the commit: make record-release RELEASE=COMMIT"; exit 2; }
	releases/api.sh record $(RELEASE)
	git grep -h '^### `' $(RELEASE) -- 'docs/*profile.md' | cut -d'`' -f2 >releases/$(RELEASE)/profile-keys.txt
	$(MAKE) --no-print-directory agent-before BEFORE=$(RELEASE)
	MUSTER_RECORD=$(RELEASE) MUSTER_BEFORE=$(CURDIR)/bin/agent-before \
		$(GOTEST) -count=1 -run TestRecordRelease ./integration

agent-before: ## bin/agent-before: the agent of the one revision in BEFORE
	@$(call need,git,git)
	@git cat-file -e '$(BEFORE)^{commit}' || \
		{ echo "this checkout lacks $(BEFORE); use a full clone, or run: git fetch --unshallow" >&2; exit 1; }
	rm -rf bin/before bin/agent-before
	mkdir -p bin/before
	git archive $(BEFORE) | tar -x -C bin/before
	cd bin/before && $(GO) build -ldflags '-X main.version=$(BEFORE)' -o ../agent-before ./cmd/agent
	rm -rf bin/before

adoption: ## clusters made by hand with etcd 3.4 to 3.6, taken over while a client writes, with failures and power cuts (root)
	integration/stock.sh bin/stock
	MUSTER_STOCK=$(CURDIR)/bin/stock $(GOTEST) -count=1 -v -timeout 40m -parallel $(PARALLEL) -run Adopt ./integration
	MUSTER_STOCK=$(CURDIR)/bin/stock $(GOTEST) -count=1 -v -timeout 15m -run '^TestAdopt|KeysOfEtcd2' ./integration/containers

containers: ## boards with systemd, made of containers: the package's whole life, reboots, power cuts, the first boot (root); SUITE=trixie for all of them on that Debian
	MUSTER_SUITE=$(SUITE) $(GOTEST) -count=1 -timeout $(if $(MUSTER_LONG),60m,25m) \
		$(call elsewhere,^Test(Adopt|Rollout|Cards|Recipes$$|Applications$$|Life$$)|KeysOfEtcd2) ./integration/containers

cards: ## stock cards with Debian's cloud-init become a fleet, get names and set up applications, with power cuts; a small release (root)
	MUSTER_CARDS=1 $(GOTEST) -count=1 -v -timeout 45m -p 1 -run '^Test(Cards.*|Release)$$' ./integration/containers ./packaging

rollouts: ## settings, upgrades, reboots and signed orders on boards with systemd and dpkg, under a writer, with power cuts (root)
	MUSTER_ROLLOUTS=1 MUSTER_SUITE=$(SUITE) $(GOTEST) -count=1 -v -timeout 120m -parallel 5 -run TestRollout ./integration/containers

arm64: ## a stock card on an emulated Raspberry Pi, with Debian's kernel and power cuts (root); MUSTER_LONG=1 adds a fleet of three
	$(GOTEST) -count=1 -v -timeout 120m -run 'TestBoard|TestFleet' ./integration/emulated -machines

arm64-demo: ## the arm64 agent's demo, its instructions emulated (root)
	$(GOTEST) -count=1 -v -timeout 15m -run 'TestDemo|TestEmulate|TestGuestAgent' ./integration/emulated

deb: ## the packages and card folders for arm64, amd64 and armhf: dist/muster_VERSION_ARCH.deb, dist/card-ARCH
	packaging/build.sh

release: ## all that an owner downloads, with checksums: dist/release; LINUX=arm64 MACOS= for fewer architectures
	packaging/release.sh

deb-test: ## contents, lintian, maintainer scripts, the package's life with dpkg, an upgrade with apt, two builds compared (root); MUSTER_LONG=1 adds armhf, and an empty build cache
	$(GOTEST) -count=1 -timeout 30m $(call elsewhere,^TestRelease$$) ./packaging

lintian: deb ## the packages of `make deb`: all tags of whatever severity
	@$(call need,lintian,lintian)
	packaging/lintian.sh

repo: deb ## a signed apt repository of all packages in dist: dist/repo
	packaging/repo.sh

recipes: ## docs/recipes, typed on three boards with the real programs, which it fetches; then power cuts, a move, an upgrade; RECIPE=go.md for one (root)
	MUSTER_RECIPES=$(RECIPE) $(GOTEST) -count=1 -v -timeout 60m -run TestRecipes ./integration/containers

applications: ## PostgreSQL, Kubernetes, locks, logins and watches through all of Muster's routine work; STEPS='restart|seat' for some steps, RELEASED=1 for the last release, LARGE=1 for large values (root)
	MUSTER_ROLLOUTS=1 MUSTER_SUITE=trixie $(GOTEST) -count=1 -v -timeout 40m -run '^TestApplications$$' \
		./integration/containers -steps '$(STEPS)' $(if $(RELEASED),-released) $(if $(LARGE),-large)

chaos: ## many foundings disturbed at random moments (root), and recoveries from a server killed under load; ROUNDS=1000 overnight
	MUSTER_ROUNDS=$(ROUNDS) $(GOTEST) -count=1 -v -timeout 12h -run FoundingDisturbed ./integration
	MUSTER_ROUNDS=$(ROUNDS) $(GOTEST) -count=1 -v -timeout 12h -run TestRemakeLosesNothing ./bootstrap/etcd

bench: ## one benchmark of integration/bench, such as BENCH=Found; docs/dev/testing.md lists them (root)
	@test -n "$(BENCH)" || { echo "name one: make bench BENCH=NAME"; sed -n 's/^func Benchmark\(\w*\).*/  \1/p' integration/bench/*.go; exit 2; }
	$(GOTEST) -count=1 -v -timeout 3h -run '^$$' -bench '^Benchmark$(BENCH)' -benchtime 1x ./integration/bench

scale: ## fleets of 5, 20 and 50 boards on this machine: how long they take to be whole, and what an idle board costs; 50 on one processor; a decision with up to 5,000 boards; 200 and 500 boards that gossip for ten minutes with losses (root)
	$(GOTEST) -count=1 -timeout 60m -run '^$$' -bench Scale -benchtime 1x ./integration/bench
	$(GOTEST) -count=1 -timeout 20m -run '^$$' -bench Overload -benchtime 1x -exec 'taskset -c 0' ./integration/bench
	$(GOTEST) -count=1 -run '^$$' -bench Decide ./bootstrap
	$(GOTEST) -count=1 -timeout 20m -run '^$$' -bench ManyBoards -benchtime 1x ./discovery
	MUSTER_BOARDS=200 MUSTER_SECONDS=600 $(GOTEST) -count=1 -v -timeout 20m -run '^TestManyBoards$$' ./discovery
	MUSTER_BOARDS=500 MUSTER_SECONDS=600 $(GOTEST) -count=1 -v -timeout 20m -run '^TestManyBoards$$' ./discovery

# The cards lie in memory, or all boards would wait for the journal of one disk.
crowd: ## 150 agents, two started a second: founding, a power cut of all, idle cost, a rollout; MUSTER_BOARDS=30 for fewer (root)
	TMPDIR=/dev/shm $(GOTEST) -count=1 -timeout 30m -run '^$$' -bench Crowd -benchtime 1x ./integration/bench

size: ## stripped arm64 binary, memory of agent, etcd child and standby
	$(GOTEST) -count=1 -timeout 30m -v -run '^TestSize$$' ./integration/bench -size

sizing: ## the tables of docs/start/sizing.md under real memory limits: the data, each greedy client, and a mix of all; MIX=1m for a shorter mix (root)
	$(GOTEST) -count=1 -timeout 60m -v -run '^TestSizing' ./integration -sizing $(if $(MIX),-mix $(MIX))

clean: ## removes bin and dist
	rm -rf bin dist
