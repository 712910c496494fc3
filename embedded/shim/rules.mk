# The shim's own program is inside the executable, compressed: skerry::embedded::shim_zst(). The library of node/runtime
# contains the result, so the shim's sources are compiled a second time.
SHIM_SRCS := $(patsubst %,src/node/runtime/%.cc,shim shim_container shim_oci_runtime shim_protocol shim_requests shim_setup \
  cri_log exit_record user_namespace) embedded/shim/main.cc
SHIM_OBJ := $(OBJ)/gen/embedded/shim.o
$(GEN)/embedded/shim.cc: embedded/shim/rules.mk
	@mkdir -p $(@D); printf '#include "../../../%s"\n' $(SHIM_SRCS) >$@.$$$$ && mv $@.$$$$ $@
-include $(wildcard $(SHIM_OBJ:.o=.d))
$(B)/skerry-shim.full: $(SHIM_OBJ) $(call libs,os base) $(SQLITE)
	$(link)
$(B)/skerry-shim.zst: $(B)/skerry-shim.full
	$(Q)$(TOOL)objcopy $(if $(filter release,$(V)),--strip-all) $< $(B)/skerry-shim
	$(Q)zstd -q $(if $(filter release,$(V)),-19) -f $(B)/skerry-shim -o $@
embedded/shim/%: ;
$(eval $(call embed_blob,runtime,shim_zst,$(B)/skerry-shim.zst))
