# Shortcuts for the `paxos-lab` command line and for development. `make help-all` lists them.
# The main targets come first, then the flags that they use, the other targets, and the guards.

LAB := .venv/bin/paxos-lab
PY := .venv/bin/python

##@ Get started
.PHONY: demo
demo: setup ## Show Paxos at work in a few short scenarios
	@$(LAB) demo $(nodes)$(cluster_protocol)$(classes)

scenario-%: setup ## Run a scenario (WORLD=docker|local|sim STEP=1 CLASSES=)
	@$(LAB) scenario '$*' $(world) $(nodes) $(variant) $(seed)$(scenario_protocol)$(step)$(classes)

##@ Find bugs
.PHONY: fuzz
fuzz: setup ## Fuzz (SEEDS= VARIANT= CLASSES= TIME= WORLD= PROTOCOL=)
	@$(LAB) fuzz $(fuzz_world)$(if $(SEEDS),--seeds '$(SEEDS)') $(nodes) $(variant) $(if $(TIME),--time '$(TIME)')$(cluster_protocol)$(classes)$(fuzz_jobs)

##@ Manage a live cluster
.PHONY: up
up: setup ## Start a cluster (WORLD= NODES=5 PROTOCOL=multi CLASSES=)
	@$(LAB) up $(real_world) $(nodes)$(cluster_protocol)$(classes)$(given_variant)$(call if_given,DISK_FAULTS, $(disk_faults))

.PHONY: down
down: setup ## Stop the cluster and check the live run; keeps the disks
	@$(LAB) down $(real_world) $(nodes)

##@ Inspect and measure
.PHONY: state
state: setup ## Show each acceptor's state, or one disk (RECORDS=n4)
	@$(LAB) state $(world) $(nodes)$(cluster_protocol)$(if $(RECORDS), --records '$(RECORDS)',$(instance))$(last)

# --- Settings ---

# All paths are relative, so the checkout's path may contain spaces. Scripts are run
# through their interpreter, because a zip archive drops executable bits. Everything must
# work on macOS, which has make 3.81, bash 3.2 and BSD tools.
.DEFAULT_GOAL := help
.NOTPARALLEL:
SHELL := /bin/sh

PYTHON ?=
export PYTHON
# Ignore the user's own settings, so that a paxos.py on PYTHONPATH cannot shadow ours.
unexport PYTHONPATH PYTHONHOME PYTHONOPTIMIZE CDPATH
# Tell paxos-lab to suggest make variables instead of flags.
export PAXOS_LAB_FROM_MAKE := 1

# --- Flags ---

# Expand to $(2) if the variable $(1) has a value from the command line, not from the environment.
if_given = $(if $(and $(findstring command,$(origin $(1))),$($(1))),$(2))
is_real := $(filter-out sim,$(WORLD))
# A WORLD from the environment does not move `make fuzz` out of the simulator.
fuzzes_real_nodes := $(call if_given,WORLD,$(is_real))
# Multi-Paxos's models and the model `messages` do not have the bounds --nodes and --disk-faults.
lacks_bounds := $(filter multi --protocol=multi messages,$(PROTOCOL) $(MODEL) $(EXPLORE_ARGS))
# `make check` takes a path in RUN, but a site can include only a run in logs/, by its name.
run_name := $(patsubst logs/%,%,$(patsubst %/,%,$(RUN)))
site_run := $(if $(findstring /,$(run_name))$(filter %.jsonl,$(run_name)),,$(run_name))

# Each flag is passed only if its make variable is set; otherwise paxos-lab's default applies.
nodes := $(if $(NODES),--nodes '$(NODES)')
world := $(if $(WORLD),--world '$(WORLD)')
# WORLD=sim is meant for scenarios, so `make up` and `make down` ignore it.
real_world := $(if $(is_real),$(world))
force := $(if $(filter-out 0,$(FORCE)),--force)
step := $(if $(filter-out 0,$(STEP)), --step)
port := $(if $(PORT),--port '$(PORT)')
seed := $(if $(SEED),--seed '$(SEED)')
variant := $(if $(VARIANT),--variant '$(VARIANT)')
given_variant := $(call if_given,VARIANT, $(variant))
given_jobs := $(call if_given,JOBS, --jobs '$(JOBS)')
# `demo` and `scenarios` get this flag too, so that they also fail if it is in the environment.
classes := $(if $(CLASSES), --classes '$(CLASSES)')
fuzz_world := $(if $(fuzzes_real_nodes),$(real_world) $(seed) )
fuzz_jobs := $(if $(fuzzes_real_nodes),,$(given_jobs))
cluster_protocol := $(if $(PROTOCOL), --protocol '$(PROTOCOL)')
# A scenario names its own protocol, so a PROTOCOL from the environment does not apply to it.
scenario_protocol := $(call if_given,PROTOCOL,$(cluster_protocol))
disk_faults := $(if $(filter-out 0,$(DISK_FAULTS)),--disk-faults)
last := $(call if_given,LAST, --last '$(LAST)')
instance := $(call if_given,INSTANCE, --instance '$(INSTANCE)')

# --- The other targets ---

##@ Get started

.PHONY: scenarios
scenarios: setup ## Run all scenarios (WORLD=docker|local|sim SEED=)
	@$(LAB) scenarios $(world) $(nodes) $(seed)$(cluster_protocol)$(classes)

.PHONY: web
web: setup ## Web UI (PORT= WORLD= NODES= PROTOCOL= DISK_FAULTS=1)
	@$(LAB) web $(port) $(world) $(nodes) $(disk_faults)$(cluster_protocol)

.PHONY: pyodide
pyodide: setup ## Download Pyodide for the web sandbox (needs npm)
	@$(PY) -m orchestrator.course.assets.pyodide

# If the locked versions are installed, this needs no network.
install_zensical := PIP_USER=0 $(PY) -m pip install --quiet --disable-pip-version-check --retries 1 \
	--only-binary :all: --require-hashes --requirement .ci/locks/manual.txt

.PHONY: site
site: setup ## Export the web UI and the manual (OUT=site RUNS=)
	@$(install_zensical) || true
	@$(PY) -m orchestrator.course.assets.pyodide --no-summary || true
	@$(LAB) site $(if $(OUT),--out '$(OUT)') $(foreach run,$(RUNS),--run '$(run)')$(if $(site_run),$(call if_given,RUN, --run '$(site_run)'))

.PHONY: check
check: setup ## Check a recorded run (RUN=logs/latest WHY=EVENT)
	@$(LAB) check $(if $(RUN),'$(RUN)') $(if $(WHY),--why '$(WHY)')

##@ Find bugs

explore_bounds := $(call if_given,NODES, $(nodes))$(call if_given,DISK_FAULTS, --disk-faults '$(DISK_FAULTS)')
.PHONY: explore
explore: setup ## Run the model checker (MODEL= PROTOCOL= EXPLORE_ARGS=)
	@$(LAB) explore $(MODEL) $(EXPLORE_ARGS)$(cluster_protocol)$(given_variant)$(explore_bounds)$(given_jobs)

.PHONY: variants
variants: setup ## Check that each broken variant is caught (PROTOCOL=)
	@$(LAB) variants$(call if_given,VARIANT, '$(VARIANT)')$(cluster_protocol)$(given_jobs)

##@ Manage a live cluster

.PHONY: recover
recover: setup ## Bring back a node that lost its disk (NODE=n3)
	@$(LAB) recover $(if $(NODE),'$(NODE)') $(world) $(nodes)

.PHONY: replace
replace: setup ## Give a Multi-Paxos node a new disk that votes (NODE=n3)
	@$(LAB) replace $(if $(NODE),'$(NODE)') $(world) $(nodes)

.PHONY: add
add: setup ## Make Multi-Paxos spares voters (NODE=n4,n5)
	@$(LAB) add $(if $(NODE),'$(NODE)') $(world) $(nodes)

.PHONY: remove
remove: setup ## Make Multi-Paxos voters spares (NODE=n4,n5)
	@$(LAB) remove $(if $(NODE),'$(NODE)') $(world) $(nodes)

.PHONY: clean
clean: setup ## Delete containers, volumes and local disks (FORCE=1)
	@$(LAB) clean $(nodes) $(force)

.PHONY: base-image
base-image: setup ## Build the base image from Debian packages
	@$(LAB) base-image

.PHONY: compose
compose: setup ## Regenerate the Docker Compose file (NODES=5)
	@$(LAB) compose $(nodes)

##@ Inspect and measure

.PHONY: logs
logs: setup ## Follow the merged log of all nodes
	@$(LAB) logs $(world) $(nodes)$(cluster_protocol)$(last)

.PHONY: status
status: setup ## Show nodes, links and faults
	@$(LAB) status $(world) $(nodes)$(cluster_protocol)

.PHONY: bench
bench: setup ## Benchmark the nodes against etcd (WORLD= NODES= PROTOCOL=)
	@$(LAB) bench $(world) $(or $(nodes),$(if $(filter-out local single,$(WORLD) $(PROTOCOL)),,--all-sizes))$(cluster_protocol)

.PHONY: bench-library
bench-library: setup ## Benchmark paxos.multi.Node against PySyncObj
	@[ -d .venv/pysyncobj ] || $(PY) -m pip install --quiet --target .venv/pysyncobj --group bench-library
	@PYTHONPATH=.venv/pysyncobj $(PY) -m tests.benchmarks.library
	@PYTHONPATH=.venv/pysyncobj $(PY) -m tests.benchmarks.failover

.PHONY: bench-explorer
bench-explorer: setup-dev ## Benchmark the model checker against TLC (needs Java)
	@$(LAB) bench-explorer

# mutmut gets an environment of its own, so that no other target installs it.
# The checks run in .venv, and the simulation of recovery imports pytest.
mutmut := .venv/mutmut
$(mutmut)/ready: pyproject.toml | setup-dev
	@$(PY) -m venv --clear $(mutmut)
	@$(mutmut)/bin/python -m pip install --quiet --disable-pip-version-check --no-deps --group mutants
	@touch $@

.PHONY: mutants
mutants: $(mutmut)/ready ## Check Multi-Paxos mutants (SEED= COUNT= JOBS= ONLY=)
	@$(mutmut)/bin/python -m tests.benchmarks.mutants $(seed) $(if $(COUNT),--count '$(COUNT)') \
		$(if $(JOBS),--jobs '$(JOBS)') $(if $(EXCLUDE),--exclude $(EXCLUDE)) \
		$(if $(ONLY),--only $(ONLY)) $(MUTANTS_ARGS)

##@ Develop

# Run on all cores, report progress and list the slowest files. Bytecode caching must be on,
# because the tests start hundreds of interpreters, and each would recompile everything.
paced := env -u PYTHONDONTWRITEBYTECODE $(PY) -m pytest --numprocesses=auto --pace
quick_folders := $(addprefix tests/unit/paxos/,protocol multi_protocol multi storage checker simulator)
update_pyodide := [ ! -d web/pyodide/node_modules/pyodide ] || $(PY) -m orchestrator.course.assets.pyodide || true
# tests/support/schedule/selection.py defines the groups of test files. Tests that PYTEST_ARGS selects
# by path, -k or -m run whatever their group.
named := $(filter tests% ./tests% -k% -m%,$(PYTEST_ARGS))$(findstring /tests/,$(PYTEST_ARGS))
selection := $(if $(named),,--groups=quick)
slow_groups := --groups=always,1,2
slow_selection := $(if $(filter -m%,$(PYTEST_ARGS)),,$(slow_groups))

.PHONY: test
test: setup-dev ## Test every part, without the slow tests (PYTEST_ARGS=)
	@$(update_pyodide)
	@$(paced) $(selection) $(PYTEST_ARGS)

.PHONY: test-quick
test-quick: setup-dev ## Test only the cores, storage, checker and simulator
	@$(paced) $(selection) $(quick_folders) $(PYTEST_ARGS)

.PHONY: test-slow
test-slow: setup-dev ## Run the tests that `make test` leaves out
	@$(update_pyodide)
	@$(paced) $(slow_selection) $(PYTEST_ARGS)

.PHONY: test-changed
test-changed: setup-dev ## Run test-slow if any file has changed (SINCE=HEAD)
	@$(update_pyodide)
	@changed=$$(git diff --name-only --end-of-options '$(or $(SINCE),HEAD)' -- && \
		git ls-files --others --exclude-standard) || exit 2; \
		[ -n "$$changed" ] || { echo "No file has changed."; exit 0; }; \
		$(paced) $(slow_selection) $(PYTEST_ARGS)

.PHONY: test-all
test-all: setup-dev setup-manual ## Run or resume all tests, with their full lists
	@$(update_pyodide)
	@$(paced) --thorough $(if $(named),,--resume) $(PYTEST_ARGS)

.PHONY: test-share
test-share: setup-dev ## Run a share of test-slow (SHARE=2; default: as in CI)
	@$(update_pyodide)
	@$(paced) --groups='$(or $(SHARE),always $(shell cat .ci/share))' $(PYTEST_ARGS)

.PHONY: compare-release
compare-release: setup ## Replay a release's links (RELEASE= SEED= COUNT=)
	@$(PY) -m tests.released.compare $(call if_given,RELEASE,'$(RELEASE)') $(seed) \
		$(if $(COUNT),--count '$(COUNT)')$(call if_given,CASE, --case '$(CASE)')$(given_jobs)

.PHONY: lint
lint: setup-dev ## Check style and format
	@$(PY) -m ruff check .
	@$(PY) -m ruff format --check .

.PHONY: format
format: setup-dev ## Format the code
	@$(PY) -m ruff check --fix-only .
	@$(PY) -m ruff format .

.PHONY: types
types: setup-dev ## Check the types of the Python code
	@$(PY) -m mypy

.PHONY: page-types
page-types: ## Check the web UI's code and types (needs npm)
	@cd web && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error
	@cd web && npm run --silent check

.PHONY: editor
editor: ## Rebuild web/vendor/codemirror (needs npm)
	@cd web && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error
	@cd web/esbuild && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error
	@cd web/node_modules && { grep -h ^Copyright @codemirror/*/LICENSE @lezer/*/LICENSE \
		@marijn/*/LICENSE crelt/LICENSE style-mod/LICENSE w3c-keyname/LICENSE | LC_ALL=C sort -u; \
		tail -n +4 @codemirror/view/LICENSE; } > ../vendor/codemirror/LICENSE
	@cd web/vendor/codemirror && ../../esbuild/node_modules/.bin/esbuild --bundle --minify --format=esm \
		--banner:js="/*! CodeMirror 6. MIT License. $$(cat LICENSE) */" \
		< codemirror.d.ts > codemirror.js

.PHONY: examples
examples: ## Install the examples' npm dependencies
	@cd examples && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error

.PHONY: imports
imports: setup-dev ## Check the import contracts between packages
	@PYTHONPATH=.ci $(PY) -c 'from importlinter.cli import lint_imports_command as main; main()' --no-logo

.PHONY: stubs
stubs: setup-dev ## Regenerate the gRPC stubs in node/wire from proto/
	@$(PY) -m node.wire.generate
	@cp proto/node/wire/paxos.proto examples/

.PHONY: stubs-check
stubs-check: setup-dev ## Check that the gRPC stubs match proto/
	@$(PY) -m node.wire.generate --check
	@cmp proto/node/wire/paxos.proto examples/paxos.proto

.PHONY: schema
schema: setup ## Regenerate the scenario schema and its reference page
	@text=$$($(PY) -c 'from paxos.scenario.schema import schema_text; print(schema_text())') \
		&& printf '%s\n' "$$text" > scenarios/schema.json
	@text=$$($(PY) -X utf8 -c 'import sys; from paxos.scenario.field_tables import with_fields; print(with_fields(sys.stdin.read()))' < docs/reference/scenario-format.md) \
		&& printf '%s\n' "$$text" > docs/reference/scenario-format.md

.PHONY: web-texts
web-texts: setup-dev ## Copy the glossary, rules and questions to the web UI
	@$(PY) -m orchestrator.course.assets.docs

.PHONY: cli-docs
cli-docs: setup ## Regenerate docs/reference/cli.md from the help texts
	@text=$$($(PY) -X utf8 -m orchestrator.cli.reference) \
		&& printf '%s\n' "$$text" > docs/reference/cli.md

.PHONY: lock
lock: setup ## Regenerate the lock files (UPGRADE=1 for newer versions)
	@UPGRADE='$(UPGRADE)' bash .ci/lock

##@ Set up (other targets do this when needed)

.PHONY: setup
setup: ## Install paxos-lab and its dependencies into .venv
	@sh .ci/venv run

.PHONY: setup-dev
setup-dev: ## Also install the test dependencies into .venv
	@sh .ci/venv dev

.PHONY: setup-manual
setup-manual: setup ## Also install Zensical, which renders the manual
	@$(install_zensical)

# The targets that `make help` lists. They must fit on a screen of 40 lines.
main_targets := demo scenario-NAME scenarios web check fuzz explore up down clean \
	state logs status test lint
# Print the targets that are named in $(1), or all targets. Sections with equal headings are joined.
list_targets = awk -v only='$(1)' 'BEGIN { FS = ":.*\#\# " } \
  /^\#\#@ / { heading = substr($$0, 5) } \
  /^[a-z%-]+:.*\#\# / { sub(/%/, "NAME", $$1); \
    if (only != "" && !index(" " only " ", " " $$1 " ")) next; \
    if (!(heading in rows)) headings[++count] = heading; \
    rows[heading] = rows[heading] sprintf("  make %-16s %s\n", $$1, $$2) } \
  END { for (i = 1; i <= count; i++) printf "\n%s\n%s", headings[i], rows[headings[i]] }' \
  $(firstword $(MAKEFILE_LIST))

.PHONY: help
help: ## List the main targets
	@$(call list_targets,$(main_targets))
	@printf '\n%s\n' '`make help-all` lists all targets. See also `$(LAB) --help`.'

.PHONY: help-all
help-all: ## List all targets
	@$(call list_targets,)

# --- Guards. make evaluates them while it reads this file, so before it runs any target. ---

goals := $(or $(MAKECMDGOALS),$(.DEFAULT_GOAL))
# Those of the variables $(1) that have a value from the command line.
given = $(foreach name,$(1),$(call if_given,$(name),$(name)))

# The variables that each target passes on. PYTHON applies to all targets.
takes.demo := NODES PROTOCOL
takes.scenario-NAME := WORLD NODES VARIANT SEED PROTOCOL STEP CLASSES
takes.scenarios := WORLD NODES SEED PROTOCOL
takes.web := PORT WORLD NODES DISK_FAULTS PROTOCOL
takes.site := OUT RUNS $(if $(site_run),RUN)
takes.check := RUN WHY
takes.fuzz := WORLD SEEDS NODES VARIANT TIME PROTOCOL CLASSES $(if $(fuzzes_real_nodes),SEED,JOBS)
takes.explore := MODEL EXPLORE_ARGS PROTOCOL VARIANT JOBS $(if $(lacks_bounds),,NODES DISK_FAULTS)
takes.variants := PROTOCOL VARIANT JOBS
takes.up := $(if $(is_real),WORLD) NODES PROTOCOL CLASSES VARIANT DISK_FAULTS
takes.down := $(if $(is_real),WORLD) NODES
takes.recover := NODE WORLD NODES
takes.replace := NODE WORLD NODES
takes.add := NODE WORLD NODES
takes.remove := NODE WORLD NODES
takes.clean := NODES FORCE
takes.compose := NODES
takes.state := WORLD NODES PROTOCOL RECORDS LAST $(if $(RECORDS),,INSTANCE)
takes.logs := WORLD NODES PROTOCOL LAST
takes.status := WORLD NODES PROTOCOL
takes.bench := WORLD NODES PROTOCOL
takes.mutants := SEED COUNT JOBS EXCLUDE ONLY MUTANTS_ARGS
takes.test := PYTEST_ARGS
takes.test-quick := PYTEST_ARGS
takes.test-slow := PYTEST_ARGS
takes.test-changed := PYTEST_ARGS SINCE
takes.test-all := PYTEST_ARGS
takes.test-share := PYTEST_ARGS SHARE
takes.compare-release := RELEASE SEED COUNT CASE JOBS
takes.lock := UPGRADE
# The variables above that a target passes on only in some cases.
may_take.site := RUN
may_take.fuzz := JOBS
may_take.up := WORLD
may_take.down := WORLD
may_take.state := INSTANCE

table_targets := $(sort $(patsubst takes.%,%,$(filter takes.%,$(.VARIABLES))))
taken_by = $(sort $(foreach goal,$(patsubst scenario-%,scenario-NAME,$(1)),$(takes.$(goal))))
takers_of = $(strip $(foreach one,$(table_targets),$(if $(filter $(1),$(takes.$(one))),$(one))))

# Fail if the target $(1) gets one of the variables $(2), with the advice $(3).
refuse = $(foreach goal,$(filter $(1),$(goals)),$(foreach name,$(call given,$(2)),\
	$(error `make $(goal)` does not take $(name). $(or $(3),$(default_advice)))))
default_advice = Leave it out or use one of: $(call takers_of,$(name))
clean_advice := It deletes the disks of all nodes, of every world and protocol. Only NODES limits that

# If a target ignored one of these variables, it would delete more than the user has asked for, or
# its verdict would be about other code, other runs or another model.
$(call refuse,clean,WORLD PROTOCOL NODE,$(clean_advice))
$(call refuse,demo scenarios bench,CLASSES VARIANT)
$(call refuse,explore variants,CLASSES)
$(call refuse,scenario-% scenarios,SEEDS)
$(call refuse,check,RUNS,Give one run with RUN)
ifeq ($(fuzzes_real_nodes),)
$(call refuse,fuzz,SEED,Use SEEDS=$(SEED)..$(SEED))
endif
ifneq ($(lacks_bounds),)
$(call refuse,explore,NODES DISK_FAULTS,This model does not have that bound. Leave it out)
endif

# Other unused variables are harmless, and scripts give the same ones to every target.
# A nested make cannot distinguish its own command line from that of its caller. So it warns only
# about a variable that its target takes in another case.
checked := $(if $(filter 0,$(MAKELEVEL)),$(call taken_by,$(table_targets)),\
	$(sort $(foreach goal,$(goals),$(may_take.$(goal)))))
$(foreach name,$(call given,$(filter-out $(call taken_by,$(goals)),$(checked))),\
	$(warning warning: `make $(goals)` ignores $(name)=$($(name))))
