# Small roots with the C libraries of other distributions, and avahi.
test-tools: $(TEST_TOOLS)/roots/stamp
$(TEST_TOOLS)/roots/stamp: test/e2e/app/resolver/make_roots.sh
	@echo "  GET  roots of Debian 11, 12 and 13 and of musl; avahi"; test/e2e/app/resolver/make_roots.sh $(@D) $(SKERRY_THIRD_PARTY_DIR) && touch $@

# A small program that is linked like the executable (src/lib/libc/rules.mk), and crashes on request.
$(B)/libc-probe: $(OBJ)/test/e2e/app/resolver/probe.o $(call libs,$(call closure,resolver))
	$(link)
PROGRAMS_resolver := $(B)/libc-probe
