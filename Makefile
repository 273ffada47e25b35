# The targets that CI runs, one by one or all with `make ci`.
TOOL = go tool -modfile=scripts/tools/$(1)/go.mod

# make lint runs all of go vet's analyzers, so neither go test nor CI runs them again.
# Without -trimpath, the keys of Go's build cache include the folder, and every clone compiles everything again.
export GOFLAGS := $(shell go env GOFLAGS 2>/dev/null) -trimpath -vet=off

# Property tests draw the same cases in every run. With RAPID_SEED=0, they draw new ones.
export RAPID_SEED ?= 1

# The compiler, the analyzers and the tests allocate much and keep little, so fewer garbage collections
# save time and cost little memory. Benchmarks keep Go's default.
build vet lint lint-actions generate test test-long test-scorecard journeys scorecard scorecard-compare race race-daemon compat homes kubernetes: export GOGC ?= 400
lint: export GOMEMLIMIT ?= 6GiB

.PHONY: ci tidy fmt vet lint lint-web generate generated test test-long test-scorecard test-all race demo fuzz bench build kubernetes compat reference

# The steps of make ci and .ci/run. Two of them need the right to create network namespaces.
IF_NAMESPACES = $(shell unshare --net true 2>/dev/null && echo $(1))
# After the checks, .ci/run runs the next two groups side by side, since each often waits or uses one core.
# The Slurm tests come last. They mostly wait, but measure their jobs' runtimes, so the steps beside them get only
# the CPU time that is spare, and must not depend on a clock.
CI_CHECKS = tidy fmt version generated
CI_SUITE = test test-long race-daemon kubernetes
CI_SYSTEMS = data-test python airflow compat spark $(call IF_NAMESPACES,life)
CI_TIMED = $(call IF_NAMESPACES,slurm)
CI_SPARE = lint lint-web lint-actions test-scorecard skips
CI_STEPS = $(CI_CHECKS) $(CI_SUITE) $(CI_SYSTEMS) $(CI_TIMED) $(CI_SPARE)

ci:
	$(MAKE) -j1 $(CI_STEPS)

.PHONY: ci-steps
ci-steps:
	@echo $(CI_$(or $(GROUP),STEPS))

build:
	go build -o bin/karasu ./cmd/karasu

# go.mod and go.sum hold exactly what is needed.
tidy:
	go mod tidy -diff

fmt:
	@out=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$out" ]; then echo "not gofmt-ed:"; echo "$$out"; exit 1; fi

vet:
	go vet ./...

lint:
	$(call TOOL,lint) golangci-lint run ./...

# Lint and type-check the browser code. Only this target needs Node.js.
lint-web:
	cd node/web && npx --yes @biomejs/biome@2.6.13 lint --error-on-warnings --skip=style/noDescendingSpecificity assets
	cd node/web && npx --yes --package typescript@7.1.2 tsc --project jsconfig.json

.PHONY: lint-actions
lint-actions:
	$(call TOOL,actions) actionlint .github/workflows/*.yml

# The binary, the Python package, the chart and the changelog name the same release.
.PHONY: version
version:
	@scripts/release/version

generate:
	$(call TOOL,proto) buf lint
	$(call TOOL,proto) buf generate
	$(call TOOL,proto) buf generate --template scripts/openapi/buf.gen.yaml
	go run ./scripts/openapi <bin/karasu.swagger.json >proto/openapi.json
	go generate ./node/checkpoint

reference:
	KARASU_UPDATE=1 go test -count=1 -run TestReference ./cmd/karasu/internal/cli ./optimizer/sizing/history

# The picture of a search's page. Needs Chromium.
.PHONY: screenshot
screenshot:
	mkdir -p bin/screenshots
	KARASU_SCREENSHOTS=$(CURDIR)/bin/screenshots KARASU_REQUIRE_BROWSER=1 go test -count=1 -run '^TestBrowserShowsAFinishedSearch$$' ./node/web
	cp bin/screenshots/search-light-1280.png docs/images/web-search.png

# The generated code is what the schema says.
generated: generate
	@git diff --exit-code --stat -- proto node/checkpoint/checkpoint.py.txt || { echo "generated code is out of date: run make generate and commit"; exit 1; }

# Scripts and daemons wait for one another much of the time, so more tests run at once than
# there are processors.
PARALLEL ?= $$((2 * $$(getconf _NPROCESSORS_ONLN)))

# The time limit of one package's tests. It only ends tests that hang, so it suits a slow machine.
TEST_TIMEOUT ?= 2h

TEST_FLAGS = -timeout $(TEST_TIMEOUT) -parallel $(PARALLEL)

# The packages and tests of scripts/long-tests.txt, and the statistical replays among them.
ALL_PACKAGES = $(shell go list -e ./...)
LONG_PACKAGES = $(filter $(shell go list -e $(shell grep '^\./' scripts/long-tests.txt)),$(ALL_PACKAGES))
LONG_TESTS = $(shell awk '/^(Test|Fuzz)/ { print $$1 }' scripts/long-tests.txt)
REPLAYS = $(shell awk '/^(Test|Fuzz)/ && $$2 == "replay" { print $$1 }' scripts/long-tests.txt)
# Turns names such as TestA and TestB/case into a pattern for -run and -skip.
PATTERN = $(shell echo $(1) | sed 's|/|$$/^|g; s/ /$$|^/g; s/.*/^&$$/')

QUICK_PACKAGES = $(filter-out $(LONG_PACKAGES),$(ALL_PACKAGES))
# The quick packages that declare one of LONG_TESTS. Linking the others again would take minutes.
MIXED_PACKAGES = $(shell go list -f '{{range .TestGoFiles}}{{$$.Dir}}/{{.}} {{end}}{{range .XTestGoFiles}}{{$$.Dir}}/{{.}} {{end}}' $(QUICK_PACKAGES) | \
	xargs grep -lw $(foreach test,$(LONG_TESTS),-e '^func $(firstword $(subst /, ,$(test)))') | xargs dirname | sort -u | xargs go list)

# The quick tests.
test:
	@scripts/gotest test $(TEST_FLAGS) -skip '$(call PATTERN,$(LONG_TESTS))' $(QUICK_PACKAGES)

# These two run exactly the tests that make test omits.
test-long:
	@scripts/gotest test-long-named $(TEST_FLAGS) -run '$(call PATTERN,$(LONG_TESTS))' $(MIXED_PACKAGES)
	@scripts/gotest test-long-packages $(TEST_FLAGS) $(filter-out %/scorecard,$(LONG_PACKAGES))

test-scorecard:
	@scripts/gotest test-scorecard $(TEST_FLAGS) ./cmd/karasu/scorecard

test-all: test test-long test-scorecard

# Fails if the latest run of those three has skipped a test for a reason that is not listed.
.PHONY: skips
skips:
	go run ./scripts/skips scripts/allowed-skips.txt bin/test.json bin/test-long-named.json bin/test-long-packages.json bin/test-scorecard.json

# The generated journeys and lives, with more seeds than make test-long takes. Run it before a release.
.PHONY: journeys
JOURNEYS = TestGeneratedChanges TestMeasuringAgain TestChangingAnOption TestJourneysOfAdvice TestJourneysOfAScript \
	TestLivesOfAJobThatOverwritesItsOutput TestLivesOfAJobThatCrashesUnseen
journeys:
	@scripts/gotest journeys $(TEST_FLAGS) -run '$(call PATTERN,$(JOURNEYS))' ./cmd/karasu/e2e \
		-args -changes 22 -again 12 -option-journeys 3 -advice-journeys 6 -script-journeys 4 -overwriting-lives 12 -crashing-lives 10

# Rewrites docs/benchmarks/scorecard.txt, which make test-scorecard checks. Needs all of its tables.
.PHONY: scorecard scorecard-compare
scorecard:
	go test -count=1 -v $(TEST_FLAGS) -run '^TestScorecard$$' ./cmd/karasu/scorecard -args -update

# A longer scorecard of the working tree and of the binary OLD, by default the latest release. SEED=0 draws a seed,
# and KINDS is a regular expression for the kinds of case.
SEED ?= 0
scorecard-compare:
	$(if $(OLD),,scripts/compat/build bin/releases)
	go test -count=1 -v $(TEST_FLAGS) -run '^TestComparison$$/./($(KINDS))' ./cmd/karasu/scorecard \
		-args -seed $(SEED) -against "$$(realpath $(or $(OLD),$$(printf '%s\n' bin/releases/*/karasu | sort -V | tail -n 1)))"

# The programs, the schema, the homes and a peer of the latest release.
compat:
	scripts/compat/check

# The same with new homes of every release, and Lightning. Run it before a release, and before you submit a change to stored data.
.PHONY: compat-all
compat-all:
	KARASU_ALL_RELEASES=1 $(MAKE) compat
	$(MAKE) lightning

# Writes the archives that cmd/karasu/e2e/testdata/homes lacks, with the latest release's binary, or with that of every
# release if KARASU_ALL_RELEASES is set. Needs root, for network namespaces.
.PHONY: homes
homes:
	scripts/compat/build bin/releases
	KARASU_RELEASED=$(CURDIR)/bin/releases KARASU_REQUIRE_NAMESPACES=1 \
		go test -count=1 -parallel 4 -timeout 60m -run '^TestReleased' ./cmd/karasu/e2e -args -keep-homes

# The controller against a real API server and etcd, which are built once, and as Kubeflow's SDK sees it.
KUBEFLOW ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/karasu/kubeflow
kubernetes:
	scripts/kubernetes/build
	test -x $(KUBEFLOW)/bin/pip || python3 -m venv $(KUBEFLOW)
	$(KUBEFLOW)/bin/pip install --quiet --disable-pip-version-check --no-deps -r scripts/kubernetes/kubeflow-requirements.txt
	KARASU_KUBEFLOW=$(KUBEFLOW)/bin/python KARASU_REQUIRE_KUBERNETES=1 scripts/gotest kubernetes -race ./node/training/kubernetes
	KARASU_REQUIRE_KUBERNETES=1 scripts/gotest kubernetes-cli -run TestTrainingOnACluster ./cmd/karasu/internal/cli
	scripts/gotest chart -run '^TestChart' ./cmd/karasu/e2e

# Tuning and the printed checkpoint code on real Spark, on loopback. Needs Java 25.
.PHONY: spark
spark:
	venv=$$(scripts/python/environment scripts/checkpoint/requirements.txt) && PATH=$$venv/bin:$$PATH KARASU_SPARK=$$venv/bin \
		scripts/gotest spark -p 1 -count=1 -timeout 30m -run 'OnSpark/job.py' ./cmd/karasu/e2e ./node/checkpoint

# Searches and tuned runs on real Slurm, in network namespaces. Needs root, and installs Debian's packages.
# The tests mostly wait for their jobs, so many run at once. They measure real seconds, which more load would distort.
.PHONY: slurm
SLURM_TESTS ?= ^TestSlurm
slurm:
	scripts/slurm-packages
	KARASU_SLURM=1 KARASU_REQUIRE_NAMESPACES=1 GOTESTSUM_FORMAT=testname \
		scripts/gotest slurm -count=1 -timeout 30m -parallel 16 -run '$(SLURM_TESTS)' ./cmd/karasu/e2e -args $(SLURM_FLAGS)

# The same on Slurm 24.11, with the cases that CI has no time for.
.PHONY: slurm-current
slurm-current:
	scripts/slurm-packages
	scripts/slurm-current $(MAKE) slurm SLURM_FLAGS=-all-slurm-cases

# Short trials of real PyTorch Lightning on real Slurm. Needs micromamba too. CI omits it, because PyTorch takes 2 GB.
# Here and for Hugging Face, Python is the newest for which conda-forge has PyTorch.
.PHONY: lightning
LIGHTNING ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/karasu/lightning-2.6.6-python3.14
lightning:
	scripts/slurm-packages
	test -x $(LIGHTNING)/bin/python || micromamba create -qy -p $(LIGHTNING) -c conda-forge python=3.14 pytorch-cpu pytorch-lightning=2.6.6 rich tqdm
	KARASU_SLURM=1 KARASU_LIGHTNING=$(LIGHTNING) KARASU_REQUIRE_NAMESPACES=1 go test -count=1 -v -run '^TestLightning' ./cmd/karasu/e2e

# Plans for a real Hugging Face job with evaluations, under torchrun on CPUs. Needs micromamba, iproute2 and user namespaces.
.PHONY: huggingface
HUGGINGFACE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/karasu/huggingface-python3.14
huggingface: build
	test -x $(HUGGINGFACE)/bin/python || micromamba create -qy -p $(HUGGINGFACE) -c conda-forge python=3.14 pytorch-cpu transformers accelerate datasets
	PYTHONPATH=$(CURDIR)/scripts/python unshare -rn sh -c 'ip link set lo up && $(HUGGINGFACE)/bin/python -B scripts/python/examples/huggingface_check.py --karasu bin/karasu'
	PYTHONPATH=$(CURDIR)/scripts/python GLOO_SOCKET_IFNAME=lo unshare -rn sh -c 'ip link set lo up && $(HUGGINGFACE)/bin/python -B -m torch.distributed.run --nproc-per-node 2 --master-addr 127.0.0.1 scripts/python/examples/huggingface_batches.py'

# Restarts, kills, NAT and a failing name server, with real daemons in network namespaces. Needs root,
# iproute2, nftables and dnsmasq.
.PHONY: life
life:
	KARASU_LIFE=1 KARASU_REQUIRE_NAMESPACES=1 GOTESTSUM_FORMAT=standard-verbose scripts/gotest life -count=1 -run '^TestLifeOf' ./cmd/karasu/e2e

# Everything once more under the race detector, but for the scorecard and the long replays of one goroutine each.
# The detector would keep each process for a second at its end.
RACE ?= $(filter-out %/cmd/karasu/scorecard,$(ALL_PACKAGES))
GORACE_TEST = GORACE=atexit_sleep_ms=10 scripts/gotest $@ -race -short -skip '$(call PATTERN,$(REPLAYS))' $(TEST_FLAGS)
race:
	@$(GORACE_TEST) $(RACE)

# The same for the daemon and the state that its requests share, which is what CI has time for.
# The advisor's other tests compute for minutes, on one request at a time.
CONCURRENT = ./node $(addprefix ./node/,api api/invite api/sharing base/joblock base/watchdog config/lease wrapper) \
	$(addprefix ./node/,network/exchange network/membership network/p2p training/brain training/elastic) \
	./store/commons ./store/private ./store/internal/kv ./store/ingest/watch ./optimizer/catalog
.PHONY: race-daemon
race-daemon:
	$(GORACE_TEST) $(CONCURRENT)
	$(GORACE_TEST) -run 'TestModelFollowsTheRuns|TestASlowSearchHoldsUp' ./node/advisor

# Public data sets for tests and benchmarks, into measurements/: see docs/benchmarks/data.md.
.PHONY: data data-test
data:
	python3 -B scripts/data/download.py $(if $(MIRROR),--mirror '$(MIRROR)') $(SETS)

# Tests of the download script; they use no network.
data-test:
	python3 -B -m unittest discover -s scripts/data

# ruff and mypy on the scripts, then the Python client against a real daemon.
.PHONY: python
python:
	scripts/python/check

# The cluster policy with real Airflow operators against local stand-ins for the platforms.
.PHONY: airflow
airflow:
	scripts/python/airflow_tests/check

demo:
	go run ./cmd/karasu analyze scripts/sparklogs/simulated
	go run ./cmd/karasu demo

# Simulated years of tuning, on seeds that chose no parameter: see docs/benchmarks/tuning.md.
.PHONY: years
YEARS ?= 200
years:
	go run ./node/sim/years/simulate -first 8001 -years $(YEARS)

# Lives on the held-out half of the measured curves, which need make data.
.PHONY: lives
lives:
	go run ./node/sim/years/simulate -half held-out -first 201 -lives 14

# Every decoder of bytes from outside, FUZZTIME each.
FUZZTIME ?= 30s
fuzz:
	scripts/fuzz $(FUZZTIME)

bench:
	go test -run '^$$' -bench . -benchmem ./...

# The figures of the README and of docs/benchmarks/footprint.md, into bin/figures. Needs make data.
# FIGURES='search cold' selects some of the parts that the script lists.
.PHONY: figures
figures: build
	scripts/release/figures bin/karasu $(FIGURES)

# Archives, Debian packages and checksums in dist/; the script lists its variables. Not run in CI.
.PHONY: release
release:
	scripts/release/build
