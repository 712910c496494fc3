# Fuzz targets: src/<group>/<module>/<name>_fuzz.cc defines LLVMFuzzerTestOneInput and becomes the program fuzz_<module>_<name>.
# test/fuzz/README.md describes them. FUZZ selects targets with shell patterns, such as FUZZ='json_* http_parser'.
FUZZ ?= *
fuzz_target = $(foreach m,$(call module_of,$1),$m_$(subst /,_,$(patsubst $(DIR_$m)/%_fuzz.cc,%,$1)))
fuzz_modules = $(call closure,$(call module_of,$1))

.PHONY: fuzz fuzz-programs fuzz-run
fuzz: ## run each fuzz target for FUZZ_SECONDS (default 5), FUZZ_JOBS at once; FUZZ='json_*' selects
	@$(MAKE) V=$(if $(filter fuzz,$(V)),fuzz,asan) fuzz-run

FUZZ_SOURCES := $(filter src/%_fuzz.cc,$(FILES))
fuzz_inputs = $(call objects,$1) $(call libs,$(call fuzz_modules,$1)) $(call http_libs,$(call fuzz_modules,$1))

FUZZ_WITHOUT_SEEDS = $(strip $(foreach f,$(FUZZ_SOURCES),$(if $(wildcard test/fuzz/$(call fuzz_target,$f)/*),,$(call fuzz_target,$f))))

# CI has no sanitized libraries, so it links with the ones that it has. The result cannot run.
.PHONY: fuzz-changed
fuzz-changed: ## what CI runs: compile and link the fuzz targets that have changed, or whose headers have
	@[ -z '$(FUZZ_WITHOUT_SEEDS)' ] || { echo 'These fuzz targets have no seeds in test/fuzz/: $(FUZZ_WITHOUT_SEEDS)' >&2; exit 1; }
	@sources=$$($(PYTHON) test/lint/files.py fuzz); $(MAKE) skerry $$(for source in $$sources; do echo $(OBJ)/$$source.linked; done)
define fuzz_link_rules
$(OBJ)/$1.linked: $(call fuzz_inputs,$1)
	$$(link) -Wl,--defsym=main=LLVMFuzzerTestOneInput && : >$$@
endef
$(foreach f,$(patsubst $(OBJ)/%.linked,%,$(filter %.linked,$(MAKECMDGOALS))),$(eval $(call fuzz_link_rules,$f)))

ifneq ($(filter asan fuzz,$(V)),)
FUZZ_SELECTED := $(shell set -f; for target in $(foreach f,$(FUZZ_SOURCES),$(call fuzz_target,$f)); do \
  for pattern in $(FUZZ); do if [[ $$target == $$pattern ]]; then echo $$target; fi; done; done)
FUZZ_PROGRAMS := $(call shard,$(sort $(FUZZ_SELECTED:%=$(B)/fuzz_%)))

# One program for each target, because libFuzzer clears and scans all of a program's counters for every input.
define fuzz_rules
$(B)/fuzz_$(call fuzz_target,$1): $(call fuzz_inputs,$1)
	$$(link) -fsanitize=fuzzer
endef
# A source has no target name until make has generated the list of modules.
$(foreach f,$(FUZZ_SOURCES),$(if $(call fuzz_target,$f),$(eval $(call fuzz_rules,$f))))

fuzz-programs: $(FUZZ_PROGRAMS)
fuzz-run: $(FUZZ_PROGRAMS)
	@FUZZ_SECONDS=$(FUZZ_SECONDS) FUZZ_JOBS=$(FUZZ_JOBS) test/tools/run_fuzz.sh build/corpus $(FUZZ_PROGRAMS)
endif
