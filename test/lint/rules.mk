# Linting and formatting. README.md says which check applies to which file.
LINT := build/lint
LINT_FILES := $(PYTHON) test/lint/files.py
HANDWRITTEN := $(filter src/%.cc test/%.cc,$(FILES))
LINT_NEEDS := $(PCH)/quick.pch $(foreach f,$(MODULES),$(GEN_HDRS_$f)) $(call http_headers,$(MODULES))
# Versions of clang-format disagree: it is Debian 12's for everybody.
CLANG_FORMAT ?= clang-format-14

.PHONY: lint lint-changed lint-new lint-record lint-scripts lint-new-scripts lint-selected lint-alone lint-sources lint-recent \
  lint-armhf format format-check layers
lint-changed: lint-scripts $(LINT_NEEDS) ## what CI runs: the script linters, and the C++ checks on files that changed since they passed
	@$(MAKE) lint-selected LINT_SCOPE=changed
lint-new: lint-scripts format-check $(LINT_NEEDS) ## the same, with clang-tidy on all new C++ files
	@$(MAKE) lint-selected LINT_SCOPE=all
lint-record: lint-changed ## lint what changed, and record in test/lint/passed.txt that this commit has passed
	@$(LINT_FILES) record
lint: layers lint-scripts lint-alone lint-sources ## layers; each header and source by itself; clang-tidy on old files too (hours)

# ---- Python, shell, JavaScript, and the conventions for tests ----

RUFF := build/test-tools/bin/ruff
$(RUFF):
	@echo "  GET  ruff"; test/tools/fetch_tools.sh build/test-tools $(SKERRY_THIRD_PARTY_DIR) ruff
lint-scripts: $(RUFF) ## ruff, mypy, shellcheck, ESLint and the conventions for tests, on all new files
	@$(PYTHON) test/lint/scripts.py
lint-new-scripts: lint-scripts
PROGRAMS_lint := $(RUFF)

# ---- C++ ----

# In a unit a file may use by mistake what its neighbour includes or declares. A header with a source is the first that this includes.
ALONE := $(filter-out %_test.cc,$(filter %.cc,$(SRC))) $(filter-out $(SRC:.cc=.h),$(HEADERS))
lint-alone: $(ALONE:%=$(LINT)/%.ok) ## each source and header of src/ compiles by itself, without a warning from clang
lint-armhf: $(patsubst %,$(LINT)/%.armhf,$(foreach m,$(MODULES),$(UNITS_$m))) ## all sources compile for armhf
lint-sources: $(HANDWRITTEN:%=$(LINT)/%.tidy)

# A make of its own selects the files, so that other targets do not pay for the selection.
ifdef LINT_SCOPE
select_files = $(shell $(LINT_FILES) $1)$(if $(filter 0,$(.SHELLSTATUS)),,$(error test/lint/files.py $1 failed))
CHANGED_CXX := $(filter $(FILES),$(sort $(call select_files,changed) $(call select_files,recent)))
TIDY_CXX := $(sort $(call select_files,tidy-$(LINT_SCOPE)) $(call select_files,tidy-recent))
TIDY_CXX := $(if $(filter all,$(LINT_SCOPE)),$(call shard,$(TIDY_CXX)),$(TIDY_CXX))
lint-selected: $(patsubst %,$(LINT)/%.armhf,$(filter %.cc,$(filter $(CHANGED_CXX),$(ALONE))))
lint-selected: $(TIDY_CXX:%=$(LINT)/%.tidy) $(patsubst %,$(LINT)/%.ok,$(filter $(CHANGED_CXX),$(ALONE)))
	$(Q)$(if $(CHANGED_CXX),$(CLANG_FORMAT) --dry-run -Werror $(CHANGED_CXX))
	@echo "lint: clang-tidy on $(words $(TIDY_CXX)) files; format and warnings of $(words $(CHANGED_CXX)) changed files"
endif

# Old files get clang's warnings and the gravest findings, if they are among those changed last. A clone without history has none.
$(LINT)/%.grave: CHECKS := --checks='-*,clang-diagnostic-*,*-use-after-move,*-dangling-handle,*-inaccurate-erase,*-fold-init-type'
LINT_RECENT ?= 40
RECENT := $(if $(filter lint-recent,$(MAKECMDGOALS)),$(shell git log --min-parents=1 -n 200 --format= --name-only 2>/dev/null | awk '!seen[$$0]++'))
lint-recent: $(patsubst %,$(LINT)/%.grave,$(wordlist 1,$(LINT_RECENT),$(filter $(HANDWRITTEN),$(RECENT)))) ## the sources that were changed last, each by itself: warnings and grave findings

$(ALONE:%=$(LINT)/%.ok): $(LINT)/%.ok: % $(HEADERS) $(PCH)/quick.pch | $(LINT_NEEDS)
	@mkdir -p $(@D)
	$(Q)$(QUICK_CXX) -Werror -include-pch $(PCH)/quick.pch -fsyntax-only $(if $(filter %.h,$<),-x c++ -include $< /dev/null,$<) && touch $@

# Generated headers and those of the third-party builds are the same for all architectures.
ARMHF_SYSROOT := $(if $(filter armhf,$(NATIVE)),$(SYSROOT),$(SKERRY_THIRD_PARTY_DIR)/armhf/sysroot)
ARMHF_CXX = $(CLANGXX) --target=$(TRIPLE_armhf) $(CXX_STANDARD) -Wall -Wextra -Werror $(CLANG_WARNINGS) $(OWN_CPPFLAGS) $(call arch_cppflags,armhf,$(ARMHF_SYSROOT))
$(LINT)/armhf.pch: $(PCH)/quick.h
	@mkdir -p $(@D); $(MAKE) ARCH=armhf $(ARMHF_SYSROOT)/.made
	$(Q)$(ARMHF_CXX) -fpch-instantiate-templates -x c++-header $< -o $@
$(LINT)/%.armhf: % $(HEADERS) $(LINT)/armhf.pch | $(LINT_NEEDS)
	@mkdir -p $(@D)
	$(Q)$(ARMHF_CXX) -include-pch $(LINT)/armhf.pch -fsyntax-only $< && touch $@

define tidy
	@mkdir -p $(@D); echo "  TIDY $<"
	$(Q)clang-tidy-$(LLVM_MAJOR) --quiet $(CHECKS) $< -- -x c++ $(filter-out $(CLANGXX),$(QUICK_CXX)) -include-pch $(PCH)/quick.pch >$@.log 2>&1 || { cat $@.log; exit 1; }; touch $@
endef
$(LINT)/%.tidy: % .clang-tidy $(filter %.h,$(FILES)) $(PCH)/quick.pch | $(LINT_NEEDS)
	$(tidy)
$(LINT)/%.grave: % $(HEADERS) $(PCH)/quick.pch | $(LINT_NEEDS)
	$(tidy)

# The names do not fit into one command line.
FIND_HANDWRITTEN := find src test \( -name '*.cc' -o -name '*.h' -o -name '*.c' \)
format: ## clang-format everything written by hand
	@$(FIND_HANDWRITTEN) -exec $(CLANG_FORMAT) -i {} +
format-check: ## does clang-format find nothing to do?
	@$(FIND_HANDWRITTEN) -exec $(CLANG_FORMAT) --dry-run -Werror {} +
layers: ## do the #includes keep to src/LAYERS, does no file hide a name of src/lib/base, and does no view outlive an object's text?
	@$(PYTHON) test/tools/layers.py
	@$(PYTHON) test/tools/units.py --names
	@$(PYTHON) test/tools/object_views.py
