# `make help` lists the targets. Build results are cached in ~/.cache/quorum-kubeadm.
# The built archive has this file for `make install`. The other targets need a checkout.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# Container names, the network and the subnet derive from the lab's name, so several labs can run at once.
export LAB_NAME ?= lab
# The last directory has the lab's own build of helm, if an add-on needed it.
export PATH := $(CURDIR)/.venv/bin:$(PATH):$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/quorum-kubeadm/helm

# A lab that was started with QUICK_START=1 keeps the inventory that init wrote, until lab-down removes it.
QUICK_START_INVENTORY := .build/quick-start/$(LAB_NAME)
IS_QUICK_START := $(filter-out 0 no false,$(QUICK_START))$(wildcard $(QUICK_START_INVENTORY))
ifneq ($(IS_QUICK_START),)
INVENTORY := $(QUICK_START_INVENTORY)
# inventories/lab matches only the default name, subnet and cache. Any other lab gets a generated inventory.
else ifeq ($(LAB_NAME)$(LAB_SUBNET)$(XDG_CACHE_HOME),lab)
INVENTORY ?= inventories/lab
else
INVENTORY ?= .build/lab/$(LAB_NAME)
endif
NODE ?= cp1
# On a slow or busy machine: make lab TIMEOUT_FACTOR=5
PLAYBOOK_ARGS = $(if $(TIMEOUT_FACTOR),-e kube_timeout_factor=$(TIMEOUT_FACTOR))
KUBE_VERSION ?= # Empty lets the lab choose the version.
LINK := .build/collections/ansible_collections/quorum/kubeadm
LINK_COLLECTION = mkdir -p $(dir $(LINK)) && ln -sfn ../../../.. $(LINK)

# `make help` lists these targets first.
MAIN_TARGETS := install test lab docs
TARGET_LINES = awk -F ':.*\#\# ' '/^[a-z0-9-]+:.*\#\# / {printf "  make %-20s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: help
help: ## List the targets
	@echo "Start here:"
	@for target in $(MAIN_TARGETS); do $(TARGET_LINES) | grep "^  make $$target "; done
	@printf '\nOther targets:\n'
	@$(TARGET_LINES) | grep -v $(MAIN_TARGETS:%=-e '^  make % ')

.PHONY: install venv
install: ## Install Ansible and what the playbooks need into .venv, without test tools
	@bash requirements/venv.sh run
	@$(LINK_COLLECTION)
	@echo "Installed. In each new shell, run this here: . .venv/bin/activate"
venv: ## Install Ansible and the test tools into .venv
	@bash requirements/venv.sh test
	@$(LINK_COLLECTION)

.PHONY: lab
lab: venv ## Build a cluster in containers (needs root; options: QUICK_START=1, ADDONS=web, KUBE_VERSION)
	@python3 -m lab needs
	@python3 -m lab deps
ifneq ($(IS_QUICK_START),)
	@python3 -m lab quick-start $(if $(KUBE_VERSION),--kube-version $(KUBE_VERSION))
else
	@python3 -m lab prepare --write $(INVENTORY) $(if $(KUBE_VERSION),--kube-version $(KUBE_VERSION))
	@python3 -m lab up
	@[[ $(INVENTORY) != .build/* ]] || python3 -m lab inventory --write $(INVENTORY)
endif
	@$(if $(ADDONS),python3 -m lab addons $(ADDONS) --prefer-published --write $(INVENTORY))
	@ansible-playbook site.yml -i $(INVENTORY) $(PLAYBOOK_ARGS)

.PHONY: lab-down
lab-down: venv ## Remove the lab's containers and network
	@python3 -m lab down
	@rm -f $(INVENTORY)/addons.json $(INVENTORY)/version.json

.PHONY: lab-status
lab-status: venv ## Show the state of the lab
	@python3 -m lab status

.PHONY: lab-shell
lab-shell: venv ## Open a shell on a node: make lab-shell NODE=cp1
	@python3 -m lab shell $(NODE)

.PHONY: verify
verify: venv ## Run the verify playbook against the lab
	@ansible-playbook playbooks/verify.yml -i $(INVENTORY) $(PLAYBOOK_ARGS)

.PHONY: test test-affected test-gate test-all
test: venv ## Run ruff, the unit tests, the repository's rules and the main playbooks against doubles (no root, containers or Go)
	@python3 -m tests.run fast
test-affected: venv ## The tests beyond make test that your change affects (most changes need root)
	@python3 -m tests.run affected
test-gate: venv ## What .ci/run adds to make test: linters, an installation, upgrade and replacement, selected tests
	@python3 -m tests.run gate $(if $(MINUTES),--minutes $(MINUTES)) $(if $(LIMIT),--limit $(LIMIT))
test-all: venv ## Everything except the campaigns (needs root, takes hours)
	@PYTEST_ADDOPTS=--by-hand python3 -m tests.run all

.PHONY: test-cluster test-cluster-quick
test-cluster: venv ## System, integration, Molecule and end-to-end tests (needs root)
	@python3 -m tests.run cluster
test-cluster-quick: venv ## The same without the slowest integration and sanity tests (LANE=e2e runs one lane)
	@python3 -m tests.run $(or $(LANE),cluster) --quick

.PHONY: test-pythons
test-pythons: venv ## The code that runs on hosts, on Python 3.9 and 3.14 (needs micromamba)
	@python3 -m tests.run pythons

.PHONY: test-newest test-newest-plugins venv-newest
test-newest: venv-newest ## Unit and consistency tests and rehearsals on the newest ansible-core
	@python3 -m tests.run --only newest:all
test-newest-plugins: venv-newest ## Only the plugin tests and a sample of the rehearsals on the newest ansible-core
	@python3 -m tests.run --only newest:plugins
venv-newest: venv
	@bash requirements/venv.sh newest

.PHONY: lint unit consistency rehearsals system integration molecule e2e
lint: venv ## ruff, mypy, yamllint, ansible-lint, ansible-test sanity, antsibull-docs
unit: venv ## Unit and property tests
consistency: venv ## Repository rules: defaults, argument specs, names, docs, the built collection
rehearsals: venv ## Complete playbooks against test doubles
system: venv ## Checks that need root or Debian packages, such as promtool and shellcheck
integration: venv ## Modules against a real etcd and a real kube-apiserver
molecule: venv ## Every role, in node containers (SCENARIO=containerd runs the scenario of one)
e2e: venv ## Install, upgrade and repair a cluster in the lab
lint unit consistency rehearsals system integration molecule e2e:
	@python3 -m tests.run $@ $(if $(SCENARIO),--only molecule:$(SCENARIO))

.PHONY: faults
faults: venv ## Run the fault-injection campaigns (takes hours)
	@python3 -m tests.faults

.PHONY: bench
bench: venv ## Run the benchmarks and write bench/RESULTS.md (slow)
	@python3 -m bench

.PHONY: docs
docs: venv ## Regenerate the reference pages in docs/ and the figures in the README
	@PYTHONPATH=.build/collections python3 -m docs.generate

.PHONY: docs-site
docs-site: venv ## Build the documentation site in .build/site
	@python3 -m tests.run docs

.PHONY: clean
clean: ## Remove build results from the checkout but keep the cache
	@rm -rf .build .venv .mypy_cache .ruff_cache .pytest_cache .hypothesis .ansible
