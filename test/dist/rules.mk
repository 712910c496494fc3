# A release for every architecture, and the emulator that shows that the foreign ones work.
DIST ?= dist
DIST_ARCHES ?= $(ARCHES)
DIST_TESTS ?= $(addprefix test/dist/,dist_test.sh package_test.sh rpm_test.sh clone.sh)
.PHONY: dist deps-dist test-dist
deps-dist: deps ## install what `make dist` needs, and unpack the cross compilers (root)
	@for a in $(filter-out $(NATIVE),$(DIST_ARCHES)); do $(MAKE) ARCH=$$a $(SKERRY_THIRD_PARTY_DIR)/$$a/compiler/.made || exit 1; done
# One architecture after the other: they share the locks of third-party builds and of generated code.
dist: deps-dist ## a release for amd64, arm64 and armhf in dist/: executables, packages, container images, air-gap archives, SBOMs and sources
	@for a in $(DIST_ARCHES); do $(MAKE) V=release ARCH=$$a skerry || exit 1; done
	@test/dist/make_dist.sh $(DIST) $(TP) $(foreach a,$(DIST_ARCHES),$a=$(O)/release$(if $(filter $(NATIVE),$a),,-$a)/skerry=build/gen$(if $(filter $(NATIVE),$a),,-$a)/embedded)
test-dist: test-tools $(QEMU) ## try what `make dist` has built, arm64 and armhf in user-mode emulation
	@DIST=$(abspath $(DIST)) DIST_WANTED=1 $(RUN_TESTS) $(DIST_TESTS)

test-tools: $(TEST_TOOLS)/dist/stamp
$(TEST_TOOLS)/dist/stamp: test/dist/fetch_tools.sh
	@echo "  GET  dnf, ssh-keygen and actionlint"; test/dist/fetch_tools.sh $(@D) $(SKERRY_THIRD_PARTY_DIR) && touch $@
