# The store's and the registry's benchmark, in-process.
STORE_BENCH_MODULES := $(call closure,registry)
$(B)/store_bench: $(call objects,test/bench/store/store_bench.cc) $(call libs,$(STORE_BENCH_MODULES))
	$(link)
$(call objects,test/bench/store/store_bench.cc): | $(foreach f,$(STORE_BENCH_MODULES),$(GEN_HDRS_$f))
.PHONY: bench-store
bench-store: $(B)/store_bench ## writes per second of the store and the registry, without HTTP
	@$(B)/store_bench $(B)
