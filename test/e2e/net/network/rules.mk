# ufw and firewalld for host_firewall_test.py. They are unpacked, not installed, so they never filter the developer's machine.
test-tools: $(TEST_TOOLS)/firewalls/stamp
$(TEST_TOOLS)/firewalls/stamp: test/e2e/net/network/fetch_firewalls.sh
	@echo "  GET  ufw and firewalld"; test/e2e/net/network/fetch_firewalls.sh $(@D) && touch $@
