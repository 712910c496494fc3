# A guest is rebuilt when the contents of its sources change. Modification times would discard CI's cache in every fresh clone.
GUESTS := $(TEST_TOOLS)/guests
guest_stamp = $(GUESTS)/$1-$(shell cat test/guests/build_$1.sh $(wildcard test/guests/$1/*) | sha256sum | cut -c1-16).built
SMALL_GUEST := $(if $(filter x86_64,$(shell uname -m)),$(call guest_stamp,small))
$(GUESTS)/%.built: GUEST = $(firstword $(subst -, ,$*))
$(GUESTS)/%.built:
	@echo "  DISK $(GUESTS)/$(GUEST).qcow2"; rm -f $(GUESTS)/$(GUEST)-*.built
	@test/guests/build_$(GUEST).sh $(GUESTS)/$(GUEST).qcow2 $(SKERRY_THIRD_PARTY_DIR) && touch $@

.PHONY: small-guest
small-guest: $(SMALL_GUEST) ## the disk that the tests of virtual machines boot, in build/test-tools/guests (amd64)
PROGRAMS_mixed += $(SMALL_GUEST)
bench: $(SMALL_GUEST)

.PHONY: test-debian-vm deps-debian-guest
deps-debian-guest:
	@test/tools/deps.sh debian-guest
$(call guest_stamp,debian): | deps-debian-guest
test-debian-vm: skerry test-tools $(call guest_stamp,debian) ## boot a Debian guest with cloud-init behind an Ingress, under emulation (amd64, root)
	@SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) PYTHONPATH=test $(PYTHON) test/guests/debian_scenario.py
