# The linters and the type checker, on the files that were added after LINT_SINCE. Older files predate these checks.
LINT_SINCE := 31cf7654
ifneq ($(filter lint-new,$(MAKECMDGOALS)),)
ifeq ($(shell git cat-file -t $(LINT_SINCE) 2>/dev/null),)
  $(error lint-new needs the history back to $(LINT_SINCE): run git fetch --unshallow)
endif
NEW_FILES := $(wildcard $(shell git diff --name-only --find-renames --diff-filter=A $(LINT_SINCE); git ls-files --others --exclude-standard))
CHANGED_FILES := $(NEW_FILES) $(shell git diff --name-only $(LINT_SINCE))
NEW_SHELL := $(sort $(filter %.sh,$(NEW_FILES)) $(shell grep -lsE -m1 '^.!/bin/(ba)?sh' $(filter-out %.cc %.h %.md %.py,$(NEW_FILES)) /dev/null))
endif
NEW_PYTHON := $(filter %.py,$(NEW_FILES))
NEW_TYPED_PYTHON := $(filter-out %_test.py,$(NEW_PYTHON))
# Named, because ruff's default set changes between its versions.
RUFF_RULES := E4,E7,E9,F
RUFF := build/test-tools/bin/ruff
$(RUFF):
	@echo "  GET  ruff"; test/tools/fetch_tools.sh build/test-tools $(SKERRY_THIRD_PARTY_DIR) ruff

# A new file gets all checks, which include those of lint-recent.
$(patsubst %,$(LINT)/%.grave,$(filter %.cc,$(NEW_FILES))): $(LINT)/%.grave: $(LINT)/%.tidy
	@touch $@

.PHONY: lint-new lint-new-scripts
lint-new: lint-new-scripts ## clang-tidy, ruff, mypy and shellcheck on new files; changed C++ files compile by themselves
lint-new: $(patsubst %,$(LINT)/%.tidy,$(filter %.cc,$(NEW_FILES)))
lint-new: $(patsubst %,$(LINT)/%.ok,$(filter-out $(filter %.cc,$(NEW_FILES)),$(filter $(CHANGED_FILES),$(ALONE))))
lint-new-scripts: $(RUFF)
	$(Q)$(if $(NEW_PYTHON),$(RUFF) check --quiet --no-cache --isolated --select $(RUFF_RULES) $(NEW_PYTHON))
	$(Q)$(if $(NEW_TYPED_PYTHON),MYPYPATH=test:test/security:test/network:test/edge mypy --strict --follow-imports=silent --no-error-summary \
	  --cache-dir $(LINT)/mypy $(NEW_TYPED_PYTHON))
	$(Q)$(if $(NEW_SHELL),shellcheck --external-sources --source-path=SCRIPTDIR $(NEW_SHELL))
