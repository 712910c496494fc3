# The tests of `make test`, with servers, nodes and clients that are built with sanitizers.
.PHONY: test-asan test-tsan
test-asan test-tsan: ## unit and end-to-end tests under ASan and UBSan, or under TSan (root)
	@$(MAKE) V=$(@:test-%=%) test-all
ifneq ($(filter asan tsan,$(V)),)
RUN_TESTS := SANITIZER=$(V) RUN='$(RUN_TEST)' EXCLUDED_TESTS=test/sanitizers/excluded.txt TEST_TIMEOUT=3600 $(RUN_TESTS)
endif
