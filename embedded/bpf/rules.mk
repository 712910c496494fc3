# eBPF programs: embedded/bpf/<name>.bpf.c becomes an ELF object without debug information (BTF stays) and is
# embedded in its module as skerry::embedded::<name>_bpf(), declared in "embedded/<name>_bpf.h".
# C structs shared with user space: a header in that module, included as "proxy/...".
LLVM_STRIP ?= llvm-strip-$(LLVM_MAJOR)
BPF_ARCH := $(patsubst armhf,arm,$(patsubst amd64,x86,$(ARCH)))
# Later instruction sets are the default of Clang 20 and later. This one needs no support from a kernel's JIT compiler.
BPF_CFLAGS := $(C_STANDARD) -O2 -g -target bpf -mcpu=v1 -D__TARGET_ARCH_$(BPF_ARCH) -fdebug-compilation-dir=. -Isrc -I$(SYSROOT)/usr/include/$(TRIPLE) -I$(SYSROOT)/usr/include -Wall -Werror

$(GEN)/bpf/%.bpf.o: embedded/bpf/%.bpf.c embedded/bpf/rules.mk $(SYSROOT)/.made
	@mkdir -p $(@D); echo "  BPF  $<"
	$(Q)$(CLANG) $(BPF_CFLAGS) -MMD -MP -MF $(@:.o=.d) -MT $@ -c $< -o $@.$$$$ && $(LLVM_STRIP) -g $@.$$$$ && mv $@.$$$$ $@
embedded/bpf/%: ;
-include $(wildcard $(GEN)/bpf/*.d)
$(eval $(call embed_blob,proxy,services_bpf,$(GEN)/bpf/services.bpf.o))
$(eval $(call embed_blob,policy,policy_bpf,$(GEN)/bpf/policy.bpf.o))
