$(B)/check_history: $(call objects,test/servers/check_history.cc test/sim/history.cc test/sim/moment.cc)
	$(link)
test-all integration: $(B)/check_history

.PHONY: chaos
chaos: skerry $(B)/check_history test-tools ## real servers under random kills and cuts, judged for linearizability (root): SECONDS=600 SEED=n SERVERS=3
	@SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) test/servers/chaos_test.py $(or $(SECONDS),600) $(or $(SEED),$$(date +%s)) $(SERVERS)
