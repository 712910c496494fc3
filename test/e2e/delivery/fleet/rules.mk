.PHONY: fleet
fleet: skerry images ## a hub and five sites in namespaces; a commit arrives in waves (root, under a minute)
	@SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) test/e2e/delivery/fleet/tour
