$(B)/check_history: $(call objects,test/e2e/control/servers/check_history.cc test/sim/history.cc test/sim/moment.cc)
	$(link)
$(B)/skerry-other-clock: private LDFLAGS += -s -Wl,--wrap=clock_gettime,--wrap=gettimeofday,--wrap=time
$(B)/skerry-other-clock: $(OBJ)/test/e2e/control/servers/other_clock.o $(call lib_objs,app) $(call libs,$(filter-out app,$(MODULES))) $(call http_libs,$(MODULES))
	$(link)
$(B)/creates: $(call objects,test/e2e/control/servers/creates.cc test/bench/http.cc) $(call libs,$(SUITE_MODULES)) $(call http_libs,$(SUITE_MODULES))
	$(link)
$(OBJ)/test/e2e/control/servers/creates.o: QUICK :=
PROGRAMS_servers := $(B)/check_history $(B)/skerry-other-clock
PROGRAMS_edge += $(PROGRAMS_servers)
bench: $(B)/creates

.PHONY: chaos
chaos: skerry $(B)/check_history ## real servers under random kills and cuts, judged for linearizability (root): SECONDS=600 SEED=n SERVERS=3
	@SKERRY=$(abspath $(B)/skerry) test/e2e/control/servers/cuts_test.py 60
	@SKERRY=$(abspath $(B)/skerry) test/e2e/control/servers/chaos_test.py $(or $(SECONDS),600) $(or $(SEED),$$(date +%s)) $(SERVERS)
