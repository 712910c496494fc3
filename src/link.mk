# Each module's library and unit test program, and the executable.
define link
	@echo "  LINK $@"
	$(Q)$(CXX) $(LDFLAGS) -o $@ $(LINK_FIRST) $(filter %.o,$^) -Wl,--start-group $(filter-out %/liblibc.a,$(filter %.a,$^)) -Wl,--end-group $(SYSTEM_LIBS)
endef

define module_rules
.PHONY: lib-$1 test-$1
lib-$1: $(B)/lib$1.a
$(B)/lib$1.a: $(call lib_objs,$1) $(B)/lib$1.list
	@rm -f $$@; $(TOOL)ar rcsD $$@ $$(filter %.o,$$^)
$$(call remember,$(B)/lib$1.list,$(call lib_objs,$1))
$(B)/lib$1.list: ;
$(OBJ)/$(DIR_$1)/.none $(call lib_objs,$1) $(call test_objs,$1) $(call objects,$(filter $(DIR_$1)/%_fuzz.cc,$(SRC))): | \
  $(call gen_headers,$1) $(call http_headers,$(call closure,$1))
endef
define module_test_rules
UNIT_TESTS += $(B)/test_$1
$(B)/test_$1: $(call test_objs,$1) $(OBJ)/test/tools/doctest_main.o \
  $(call libs,$(call closure,$1)) $(call http_libs,$(call closure,$1))
	$$(link)
test-$1: $(B)/test_$1 $(if $(CROSS),build/test-tools/bin/qemu-arm-static)
	@$(RUN_TEST) $(B)/test_$1 $(TEST_ARGS)
endef
define module_no_test_rules
test-$1: lib-$1
	@echo "$(DIR_$1) has no unit tests"
endef
# Address space randomisation with many bits can confuse the sanitizers.
RUN_TEST := $(if $(filter asan tsan,$(V)),setarch -R)$(if $(CROSS),build/test-tools/bin/qemu-$(firstword $(subst -, ,$(TRIPLE)))-static)
$(foreach f,$(MODULES),$(eval $(call module_rules,$f)))
$(foreach f,$(MODULES),$(eval $(call module$(if $(call test_srcs,$f),,_no)_test_rules,$f)))

# ---- the executable ---------------------------------------------------------------------------------

.PHONY: skerry
skerry: $(B)/skerry
# Of a template or inline function that several units use, the linker keeps the copy that it meets first. So the units that
# are compiled for speed come first.
FAST_OBJS := $(foreach o,$(foreach m,$(MODULES),$(call lib_objs,$m)),$(if $(filter fast%.o,$(notdir $o)),$o))
$(B)/skerry.full: private LINK_FIRST = $(FAST_OBJS)
$(B)/skerry.full: $(call lib_objs,app) $(call libs,$(filter-out app,$(MODULES))) $(call http_libs,$(MODULES))
	$(link)
	$(Q)$(CHECK_STATIC) $@
include src/lib/libc/rules.mk
ifeq ($(V),release)
# Never add --icf: it makes addresses of functions equal, and lld 14 folded some on armhf that differed in a string literal.
MERGE_STRINGS := -Wl,-O2
# What runs at start stands together: `kubectl version --client` touches 2.5 MB fewer pages of the file (10.3 -> 7.8 MB at its peak).
TOGETHER := -Wl,-z,keep-text-section-prefix
# The kernel maps 64 kB of the file at each page fault. With addresses and file offsets aligned alike, those lie in one
# folio of the page cache and not in two.
TOGETHER += -Wl,-z,max-page-size=65536
PACK_RELOCATIONS := -Wl,--pack-dyn-relocs=relr
$(B)/skerry.full: Makefile
$(B)/skerry.full: private LDFLAGS += $(if $(LINKER),$(MERGE_STRINGS) $(TOGETHER) $(PACK_RELOCATIONS))
# The result is a copy, like an installed executable. objcopy's large writes leave folios of up to 2 MB in the page cache,
# which a page fault maps whole, so that a process would seem several MB larger until the file is evicted.
$(B)/skerry: $(B)/skerry.full
	$(Q)$(PYTHON) test/tools/check_hardening.py $(ARCH) $< $(TP)/bin/crun $(B)/skerry-shim $(call libs,http) $(call http_libs,$(MODULES))
	$(Q)$(TOOL)objcopy --only-keep-debug $< $@.debug
	$(Q)$(TOOL)objcopy --strip-all --add-gnu-debuglink=$@.debug $< $@.stripped
	$(Q)cp $@.stripped $@.tmp && mv $@.tmp $@ && rm $@.stripped
else
$(B)/skerry: $(B)/skerry.full
	$(Q)ln -f $< $@
endif
