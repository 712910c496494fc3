# How a source or a unit becomes an object file.
# -Os calls even what is smaller than the call once its arguments are known, as the length of a literal.
# With a frame pointer the tables for unwinding are shorter by more than the code grows.
# The passes that are turned off cost compile time and save hardly any code. Without them g++ takes values in a
# checked std::optional for uninitialised.
SLOW_PASSES := tree-pta tree-bit-ccp tree-loop-optimize tree-loop-vectorize tree-slp-vectorize ipa-modref rerun-cse-after-loop \
               schedule-insns2 devirtualize isolate-erroneous-paths-dereference store-merging optimize-strlen
SMALL := -Oz -fno-omit-frame-pointer --param max-inline-insns-size=1 $(SLOW_PASSES:%=-fno-%) -Wno-maybe-uninitialized
ifeq ($(V),release)
$(call objects,$(filter-out $(FAST_SRCS) %_test.cc %_fuzz.cc,$(SRC))): private CXXFLAGS += $(SMALL)
$(foreach f,$(MODULES),$(eval $(OBJ)/gen/unit/$(UNIT)/$f/small%.o: private CXXFLAGS += $(SMALL)))
endif

# Headers that nearly every file includes are compiled once, for each way to compile.
#   quick  tests, and all of V=debug, asan and tsan: by clang, without optimisation. 2 to 3 s a file, where g++ takes 6 to 9 s.
#   small, fast  the units of a release by g++: a tenth less than without.
COMMON_HEADERS := algorithm atomic chrono condition_variable deque functional map memory mutex optional random set span sstream \
                  string string_view thread unordered_map vector lib/json/value.h
PCH := $(B)/pch
QUICK := $(if $(CROSS),,$(if $(filter debug asan tsan,$(V)),src/% test/% gen/%,$(if $(filter release,$(V)),src/%_test.o src/%_fuzz.o gen/unit/$(UNIT)/tests/% test/%.o)))
$(OBJ)/test/bench/%.o: QUICK :=
# A sanitized server spends most of its time in these modules, so they alone are optimised.
ifneq ($(filter asan tsan,$(V)),)
$(foreach f,base json,$(eval $(OBJ)/gen/unit/$(UNIT)/$f/%.o: private QUICK :=)$(eval $(OBJ)/gen/unit/$(UNIT)/$f/%.o: private CXXFLAGS += -O1))
endif
# g++ tidies its memory less often: a twentieth of its time. In a unit it takes unnamed namespaces for those of a header, and warns.
GCC_ONLY := $(if $(filter $(CLANGXX),$(CXX)),,--param ggc-min-heapsize=500000 $(if $(UNIT),-Wno-subobject-linkage))
cxx = $(if $(filter $(QUICK),$(@:$(OBJ)/%=%)),$(QUICK_CXX) -include-pch $(PCH)/quick.pch,$(CXX) $(CPPFLAGS) $(CXXFLAGS) \
  $(GCC_ONLY) $(if $(filter release,$(V)),-include $(PCH)/$(if $(findstring $(SMALL),$(CXXFLAGS)),small,fast).h))
pch_sum = { echo '$(subst ','"'"',$1)'; $1 -x c++-header -P -E $<; } | sha256sum >$@.sum
# Only the compiler that made them can read them.
$(call remember,$(B)/system,$(COMMON_HEADERS) $(shell { g++ --version; $(CLANGXX) --version; } 2>/dev/null | cksum))
$(B)/system: ;
$(PCH)/%.h: $(B)/flags $(B)/system $(SYSROOT)/.made src/lib/json/value.h
	@mkdir -p $(@D); printf '#include <%s>\n' $(COMMON_HEADERS) >$@
$(PCH)/quick.pch: $(PCH)/quick.h
	@echo "  PCH  $@"
	$(Q)$(QUICK_CXX) -fpch-instantiate-templates -x c++-header $< -o $@; $(call pch_sum,$(QUICK_CXX))
$(PCH)/small.h.gch: private CXXFLAGS += $(SMALL)
$(PCH)/%.h.gch: $(PCH)/%.h
	@echo "  PCH  $@"
	$(Q)$(CXX) $(CPPFLAGS) $(CXXFLAGS) -x c++-header $< -o $@; $(call pch_sum,$(CXX) $(CPPFLAGS) $(CXXFLAGS))
PCHS := $(if $(QUICK),$(PCH)/quick.pch) $(if $(filter release,$(V)),$(PCH)/small.h.gch $(PCH)/fast.h.gch)

# "[12/87]": how many of the files to compile have been begun. A second make that only prints its commands counts them.
TOTAL = $(eval TOTAL := $(shell MAKEFLAGS= $(MAKE) -n V=$(V) O=$(O) ARCH=$(ARCH) UNIT=$(UNIT) TOTAL=0 $(MAKECMDGOALS) 2>/dev/null | grep -c 'echo "[^"]*  C[XC][X ] '))$(TOTAL)
begun = $(eval BEGUN := $(BEGUN) x)[$(words $(BEGUN))/$(TOTAL)]

# The target in the dependency file is written as $(OBJ)/..., so that ccache's copy fits every build root.
DEPFLAGS = -MMD -MP -MF $(@:.o=.d) -MT '$$(OBJ)/$(patsubst $(OBJ)/%,%,$@)'
# On Debian 13 that target comes out as $$(OBJ)/..., and make would then miss every change.
UNESCAPE_TARGET = sed -i '1s/^[$$][$$]/$$/' $(@:.o=.d)
define compile_cxx
	@mkdir -p $(@D); echo "$(begun)  CXX  $<"
	$(Q)$(CCACHE) $(cxx) $(DEPFLAGS) -c $< -o $@ && $(UNESCAPE_TARGET)
endef
define compile_c
	@mkdir -p $(@D); echo "$(begun)  CC   $<"
	$(Q)$(CCACHE) $(CC) $(filter-out $(CXX_HEADERS),$(CPPFLAGS)) $(CFLAGS) $(DEPFLAGS) -c $< -o $@ && $(UNESCAPE_TARGET)
endef
$(OBJ)/%.o: %.cc $(B)/flags $(PCHS)
	$(compile_cxx)
$(OBJ)/%.o: %.c $(B)/flags $(SYSROOT)/.made
	$(compile_c)
$(OBJ)/gen/%.o: $(GEN)/%.cc $(B)/flags $(PCHS)
	$(compile_cxx)
$(OBJ)/gen/%.o: $(GEN)/%.c $(B)/flags $(SYSROOT)/.made
	$(compile_c)
$(OBJ)/gen/%.o: $(GEN)/%.S
	@mkdir -p $(@D)
	$(Q)$(CC) $(HARDENING_$(ARCH)) -DBLOB_FILE='"$(BLOB_FILE)"' -c $< -o $@
%.h: ;
$(B)/flags: ;
-include $(wildcard $(patsubst %.o,%.d,$(call objects,$(filter %.cc %.c,$(FILES)) $(TEST_UNITS_story)) $(foreach f,$(MODULES),$(call lib_objs,$f) $(call test_objs,$f))))
