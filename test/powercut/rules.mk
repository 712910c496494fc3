# Power cuts under store, mirror and images.
POWERCUT_FOLDERS := $(sort $(call closure,agent) $(call closure,store))
$(B)/powercut: $(call objects,test/powercut/powercut.cc) $(call libs,$(POWERCUT_FOLDERS)) $(call http_libs,$(POWERCUT_FOLDERS))
	$(link)
$(call objects,test/powercut/powercut.cc): | $(foreach f,$(POWERCUT_FOLDERS),$(GEN_HDRS_$f)) $(call http_headers,$(POWERCUT_FOLDERS))
test-all integration: $(B)/powercut
.PHONY: powercut
powercut: $(B)/powercut $(TEST_IMAGES) ## a thousand power cuts under store, mirror and images (root, some minutes)
	@CUTS=1000 SECONDS_ALLOWED=3600 SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) test/powercut/powercut_test.sh
