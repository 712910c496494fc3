# The version before this one, with which data and wire have to work both ways. It moves on with each release.
LAST_VERSION := fa9f5665
.PHONY: test-last-version
test-last-version: skerry test-tools ## from the last version to this one and back (root; builds that first, unless LAST=its executable)
	@$(if $(LAST),,[ -d $(O)/last ] || git clone -q --no-checkout . $(O)/last; git -C $(O)/last checkout -q $(LAST_VERSION); \
	  MAKEFLAGS= $(MAKE) -C $(O)/last skerry)
	@LAST=$(abspath $(or $(LAST),$(O)/last/build/release/skerry)) $(RUN_TESTS) test/edge/last_version.py
