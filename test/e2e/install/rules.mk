# The small Debian that the tests of install.sh run in.
test-tools: $(TEST_TOOLS)/clean-root/stamp
$(TEST_TOOLS)/clean-root/stamp: test/e2e/install/make_root.sh
	@echo "  GET  a clean Debian for the tests of install.sh"; test/e2e/install/make_root.sh $(@D) $(TP) && touch $@
