# What takes too long for every commit (docs/dev/testing.md). Each stage is a target that also works by itself.
STAGES ?= lint-new lint-recent test-long-scripts test-faults test-last-version sim powercuts chaos edge-chaos test-asan test-tsan fuzz-long \
          dist test-dist test-machines test-appliance
.PHONY: test-long test-long-scripts fuzz-long
test-long: deps ## all long tests, which take most of a day on 2 CPUs (root); STAGES='test-asan sim' picks some
	@ALLOWED_SKIPS=test/allowed_skips.txt test/long/run_stages.sh $(O)/long $(STAGES)
test-long-scripts: skerry $(B)/sim test-tools ## the scripts that are marked "# Long:"
	@TEST_TIMEOUT=3600 $(RUN_TESTS) $(LONG_SCRIPTS)
fuzz-long:
	@$(MAKE) fuzz FUZZ_SECONDS=300
