# Power cuts under store, mirror, images, identity, exit records and volumes.
POWERCUT_MODULES := $(sort $(call closure,agent) $(call closure,store))
POWERCUT_OBJECTS := $(call objects,test/powercut/powercut.cc test/powercut/parts.cc)
$(B)/powercut: private LDFLAGS += -Wl,--wrap=fsync,--wrap=fdatasync,--wrap=syncfs
$(B)/powercut: $(POWERCUT_OBJECTS) $(call libs,$(POWERCUT_MODULES)) $(call http_libs,$(POWERCUT_MODULES))
	$(link)
$(POWERCUT_OBJECTS): | $(foreach f,$(POWERCUT_MODULES),$(GEN_HDRS_$f)) $(call http_headers,$(POWERCUT_MODULES))
PROGRAMS_powercut := $(B)/powercut
.PHONY: powercuts
powercuts: $(B)/powercut ## 10,000 power cuts under all that is kept on a disk (root, some minutes): CUTS=n SEED=n
	@CUTS=$(or $(CUTS),10000) SECONDS_ALLOWED=3600 SKERRY=$(abspath $(B)/skerry) test/powercut/powercut_test.sh
.PHONY: edge-chaos
edge-chaos: skerry $(TEST_IMAGES) ## a server and two boxes under random cuts, kills and power losses (root): SECONDS=600 SEED=n
	@SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) test/e2e/edge/trouble_test.py $(or $(SECONDS),600) $(SEED)
