# The last release, with which stored data and protocols must work in both directions. README.md says what to do at a release.
LAST_VERSION := 7a9bd3d9

# A script builds that release, because make would run a $(MAKE) line here even in a dry run.
.PHONY: test-last-version compatibility-data
test-last-version: skerry test-tools ## upgrade from the last release and roll back (root; builds that release, unless LAST=its executable)
	@last=$(if $(LAST),$(abspath $(LAST)),$$(test/compatibility/build_commit.py $(LAST_VERSION))); \
	  LAST=$$last $(RUN_TESTS) $(sort $(wildcard test/compatibility/last_release/*_test.py))
compatibility-data: skerry test-tools ## write test/compatibility/data again with the commits that it is from (root; DATA=FILE... selects)
	@PYTHONPATH=test SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) test/compatibility/record.py $(DATA)
