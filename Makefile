# The daily verbs.  Behind each stands `paxos-lab`, the command line of
# orchestrator/; `make help` lists them all.
#
# All paths are relative, so the tree may lie in a folder with spaces. Scripts are
# named to their interpreter, for a zip keeps no executable bits. macOS has make 3.81,
# bash 3.2 and BSD's tools.

.DEFAULT_GOAL := help
.NOTPARALLEL:
SHELL := /bin/sh

PYTHON ?=
export PYTHON
# They are for one's own programs and shell: a paxos.py of one's own is not the lab's.
unexport PYTHONPATH PYTHONHOME PYTHONOPTIMIZE CDPATH

LAB := .venv/bin/paxos-lab
PY := .venv/bin/python

# Given on the command line of make, or left to paxos-lab's own defaults.
nodes := $(if $(NODES),--nodes '$(NODES)')
world := $(if $(WORLD),--world '$(WORLD)')
real_world := $(if $(filter-out sim,$(WORLD)),$(world))
force := $(if $(filter-out 0,$(FORCE)),--force)
port := $(if $(PORT),--port '$(PORT)')
seed := $(if $(SEED),--seed '$(SEED)')
variant := $(if $(VARIANT),--variant '$(VARIANT)')
# On all cores, telling how far they are; the slowest are named at the end. Tests start
# hundreds of Pythons, each of which would compile all anew where nothing compiled is kept.
paced := env -u PYTHONDONTWRITEBYTECODE $(PY) -m pytest --numprocesses=auto --pace --durations=15
disk_faults := $(if $(filter-out 0,$(DISK_FAULTS)),--disk-faults)

##@ See it work

.PHONY: demo
demo: setup ## Run the headline scenarios on local processes, and judge them
	@$(LAB) demo $(nodes)

scenario-%: setup ## Run one scenario (WORLD=docker|local|sim, SEED= for sim)
	@$(LAB) scenario '$*' $(world) $(nodes) $(variant) $(seed)

.PHONY: scenarios
scenarios: setup ## Run all scenarios (WORLD=docker|local|sim, SEED= for sim)
	@$(LAB) scenarios $(world) $(nodes) $(seed)

.PHONY: web
web: setup ## Serve the page on 127.0.0.1 (PORT= WORLD=docker|local NODES= DISK_FAULTS=1)
	@[ -d web/pyodide/node_modules ] || $(PY) -m orchestrator.web.assets.pyodide || true
	@$(LAB) web $(port) $(world) $(nodes) $(disk_faults)

.PHONY: pyodide
pyodide: setup ## Fetch Python for the page's sandbox, and check it (needs npm)
	@$(PY) -m orchestrator.web.assets.pyodide

.PHONY: site
site: setup ## Make the page a folder that any web server can publish (OUT=site RUNS=)
	@$(PY) -m orchestrator.web.assets.pyodide || true
	@$(LAB) site $(if $(OUT),--out '$(OUT)') $(foreach run,$(RUNS),--run '$(run)')

.PHONY: check
check: setup ## Judge a log folder anew (RUN=logs/latest WHY=LINE)
	@$(LAB) check '$(or $(RUN),logs/latest)' $(if $(WHY),--why '$(WHY)')

##@ Break it

.PHONY: fuzz
fuzz: setup ## Fuzz in virtual time, seed by seed (SEEDS=A..B VARIANT= TIME=)
	@$(LAB) fuzz $(if $(SEEDS),--seeds '$(SEEDS)') $(nodes) $(variant) $(if $(TIME),--time '$(TIME)')

.PHONY: explore
explore: setup ## Visit every schedule of a bounded model (MODEL=, EXPLORE_ARGS=)
	@$(LAB) explore $(MODEL) $(EXPLORE_ARGS)

.PHONY: variants
variants: setup ## Catch every broken variant, or say which survived
	@$(LAB) variants

##@ A cluster that stays

.PHONY: up
up: setup ## Start containers, or processes (WORLD=local), until down (NODES=5)
	@$(LAB) up $(real_world) $(nodes)

.PHONY: down
down: setup ## End the cluster, and judge what was done by hand; its disks stay
	@$(LAB) down $(real_world) $(nodes)

.PHONY: recover
recover: setup ## Bring back a node that lost its disk, voteless (NODE=n3)
	@$(LAB) recover $(if $(NODE),'$(NODE)') $(world) $(nodes)

.PHONY: clean
clean: setup ## Remove containers, volumes and local state, after asking (FORCE=1)
	@$(LAB) clean $(nodes) $(force)

.PHONY: base-image
base-image: setup ## Make the base image from Debian packages, without a registry
	@$(LAB) base-image

.PHONY: compose
compose: setup ## Write docker-compose.yml anew, or the file for NODES=3, 7 or 9
	@$(LAB) compose $(nodes)

##@ Look inside

.PHONY: state
state: setup ## Show what each acceptor has on disk, beside its memory
	@$(LAB) state $(world) $(nodes)

.PHONY: logs
logs: setup ## Follow the nodes' lines, in plain words
	@$(LAB) logs $(world) $(nodes)

.PHONY: status
status: setup ## Show nodes, links and faults
	@$(LAB) status $(world) $(nodes)

.PHONY: bench
bench: setup ## Measure nodes beside etcd and their limit (WORLD=, NODES=)
	@$(LAB) bench $(world) $(or $(nodes),$(if $(filter-out local,$(WORLD)),,--all-sizes))

.PHONY: bench-explorer
bench-explorer: setup-dev ## Measure the explorer beside TLC (needs Java)
	@$(LAB) bench-explorer

##@ Work on it

# The tests that `make test` runs. `make test-slow` runs exactly the others.
default_tier := not slow and (smoke or not (docker or browser))
quick_tier := $(addprefix tests/unit/paxos/,protocol storage checker simulator)
update_pyodide := [ ! -d web/pyodide/node_modules ] || $(PY) -m orchestrator.web.assets.pyodide || true
# Tests that PYTEST_ARGS selects by path or by -k run whatever their tier.
selection := $(if $(filter tests% ./tests% -k%,$(PYTEST_ARGS)),,-m '$(default_tier)')

.PHONY: test
test: setup-dev ## Test every part, in a few minutes (PYTEST_ARGS=)
	@$(update_pyodide)
	@$(paced) $(selection) $(PYTEST_ARGS)

.PHONY: test-quick
test-quick: setup-dev ## Test only protocol, storage, checker and simulator
	@$(paced) $(quick_tier) $(PYTEST_ARGS)

.PHONY: test-slow
test-slow: setup-dev ## Run the tests that `make test` leaves out
	@$(update_pyodide)
	@$(paced) --thorough -m 'not ($(default_tier))' $(PYTEST_ARGS)

.PHONY: test-all
test-all: setup-dev ## Run all tests, with their full lists of cases
	@$(update_pyodide)
	@$(paced) --thorough $(PYTEST_ARGS)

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
page-types: ## Check the page's code and its types (needs npm)
	@cd web && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error
	@cd web && npm run --silent check

.PHONY: examples
examples: ## Fetch what the examples in JavaScript need (needs npm)
	@cd examples && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error

.PHONY: imports
imports: setup-dev ## Check which package imports which
	@PYTHONPATH=.ci $(PY) -c 'from importlinter.cli import lint_imports_command as main; main()' --no-logo

.PHONY: stubs
stubs: setup-dev ## Write node/wire's stubs anew from proto/
	@$(PY) -m node.wire.generate
	@cp proto/node/wire/paxos.proto examples/

.PHONY: stubs-check
stubs-check: setup-dev ## Compare node/wire's stubs with proto/
	@$(PY) -m node.wire.generate --check
	@cmp proto/node/wire/paxos.proto examples/paxos.proto

.PHONY: schema
schema: setup ## Write the schema and the docs of scenarios from the verbs
	@text=$$($(PY) -c 'from paxos.scenario.schema import schema_text; print(schema_text())') \
		&& printf '%s\n' "$$text" > scenarios/schema.json
	@text=$$($(PY) -X utf8 -c 'import sys; from paxos.scenario.field_tables import with_fields; print(with_fields(sys.stdin.read()))' < docs/reference/scenario-format.md) \
		&& printf '%s\n' "$$text" > docs/reference/scenario-format.md

.PHONY: lock
lock: ## Solve the locked requirements anew (UPGRADE=1 for newer versions)
	@UPGRADE='$(UPGRADE)' bash .ci/lock

##@ Set-up, done by the others as they need it

.PHONY: setup
setup: ## Install what the lab needs into .venv
	@sh .ci/venv run

.PHONY: setup-dev
setup-dev: ## Install what the tests need into .venv, too
	@sh .ci/venv dev

.PHONY: help
help: ## List these targets
	@awk 'BEGIN { FS = ":.*## " } \
	  /^##@ / { printf "\n%s\n", substr($$0, 5) } \
	  /^[a-z%-]+:.*## / { sub(/%/, "NAME", $$1); printf "  make %-16s %s\n", $$1, $$2 }' \
	  $(firstword $(MAKEFILE_LIST))
