.PHONY: test-sequences
SEQUENCES ?= 300
test-sequences: skerry test-tools ## SEQUENCES=300 sequences of faults and operator actions from SEED=n, or the one in STEPS='...' (root; hours)
	@SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) PYTHONPATH=test python3 -m \
	  $(if $(STEPS),sequences.driver '$(STEPS)',sequences.campaign $(O)/sequences $(or $(SEED),$$(date +%s)) $(SEQUENCES) $(or $(TEST_JOBS),2))
