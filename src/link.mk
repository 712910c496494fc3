# Each module's library and unit test program, and the executable.
define link
	@echo "  LINK $@"
	$(Q)$(CXX) $(LDFLAGS) -o $@ $(LINK_FIRST) $(filter %.o,$^) -Wl,--start-group $(filter-out $(LEAN) %/liblibc.a,$(filter %.a,$^)) -Wl,--end-group $(SYSTEM_LIBS)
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
# Address space randomisation with many bits confuses the sanitizers of clang 14.
RUN_TEST := $(if $(filter asan tsan,$(V)),setarch -R)$(if $(CROSS),build/test-tools/bin/qemu-$(firstword $(subst -, ,$(TRIPLE)))-static)
$(foreach f,$(MODULES),$(eval $(call module_rules,$f)))
$(foreach f,$(MODULES),$(eval $(call module$(if $(call test_srcs,$f),,_no)_test_rules,$f)))

# ---- the executable ---------------------------------------------------------------------------------

.PHONY: skerry
skerry: $(B)/skerry
# Of a template that several modules use the linker keeps the copy it meets first: the hot modules' faster ones. It meets
# them only if it takes these archives whole (what nothing uses of them goes all the same).
$(B)/skerry.full: LINK_FIRST = -Wl,--whole-archive $(call libs,json registry store sqlite http base) -Wl,--no-whole-archive
$(B)/skerry.full: $(call lib_objs,app) $(call libs,$(filter-out app,$(MODULES))) $(call http_libs,$(MODULES))
	$(link)
	$(Q)$(CHECK_STATIC) $@
include src/lib/libc/rules.mk
ifeq ($(V),release)
# No exception passes through these C libraries, so their tables for unwinding stay out. Inode and change time
# show whether a package was updated: its files may be older than what was made of their predecessors.
LEAN := $(patsubst %,$(B)/lean/lib%.a,bpf elf z)
# Never add --icf: on armhf, lld 14 folds functions that differ only in a string literal.
MERGE_STRINGS := -Wl,-O2
# What runs at start stands together: `kubectl version --client` touches 2.5 MB fewer pages of the file (10.3 -> 7.8 MB at its peak).
TOGETHER := -Wl,-z,keep-text-section-prefix
$(B)/skerry.full: $(LEAN) $(ZSTD) Makefile
$(B)/skerry.full: LDFLAGS += -L$(B)/lean $(if $(LINKER),$(MERGE_STRINGS) $(TOGETHER))
$(LEAN): $(B)/lean/%: always | $(SYSROOT:%=%/.made)
	@mkdir -p $(@D); of=$$(stat -L -c '%n %i %s %Z' $(SYSROOT)/usr/lib/$(TRIPLE)/$*); \
	if [ "$$of" != "$$(cat $@.of 2>/dev/null)" ]; then \
	  $(TOOL)objcopy --remove-section .eh_frame $(SYSROOT)/usr/lib/$(TRIPLE)/$* $@.$$$$; mv $@.$$$$ $@; echo "$$of" >$@.of; fi
$(B)/skerry: $(B)/skerry.full
	$(Q)$(TOOL)objcopy --only-keep-debug $< $@.debug
	$(Q)$(TOOL)objcopy --strip-all --add-gnu-debuglink=$@.debug $< $@.tmp && mv $@.tmp $@
else
$(B)/skerry: $(B)/skerry.full
	$(Q)ln -f $< $@
endif
