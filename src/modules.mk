# Which modules and sources there are, and how the sources are grouped into units.
$(shell mkdir -p $(B) $(GEN) $(TP))
# Sorted: the order of objects is that of the executable.
FILES := $(sort $(shell find src test -type f \( -name '*.cc' -o -name '*.c' -o -name '*.h' \) 2>/dev/null))
SRC := $(filter src/%.cc src/%.c,$(FILES))
HEADERS := $(filter src/%.h,$(FILES))
FOLDERS := $(sort $(foreach f,$(SRC) $(HEADERS),$(word 2,$(subst /, ,$f))))

# LAYERS (all folders, lowest first) and CLOSURE_<folder> (all it may include, itself last).
-include build/layers.mk
build/layers.mk: src/LAYERS test/tools/layers.py
	@$(PYTHON) test/tools/layers.py --make > $@.$$$$ && mv $@.$$$$ $@
src/LAYERS: ;
closure = $(filter $(FOLDERS),$(if $(filter $1,$(LAYERS)),$(CLOSURE_$1),$(LAYERS) $1))

# A folder's files: sources, tests, fuzz targets, objects.
lib_srcs = $(filter-out %_test.cc %_fuzz.cc,$(filter src/$1/%,$(SRC)))
test_srcs = $(filter src/$1/%_test.cc,$(SRC))
objects = $(patsubst $(OBJ)/$(GEN)/%,$(OBJ)/gen/%,$(addprefix $(OBJ)/,$(addsuffix .o,$(basename $1))))
gen_objects = $(patsubst $(GEN)/%,$(OBJ)/gen/%.o,$(basename $(GEN_SRCS_$1)))
lib_objs = $(call objects,$(if $(UNIT),$(UNITS_$1) $(filter %.c,$(call lib_srcs,$1)),$(call lib_srcs,$1))) $(call gen_objects,$1)
test_objs = $(call objects,$(if $(UNIT),$(TEST_UNITS_$1),$(call test_srcs,$1)))
gen_headers = $(foreach f,$(call closure,$1),$(GEN_HDRS_$f))
libs = $(foreach f,$1,$(B)/lib$f.a)

# $(call remember,file,text): write text to file if it differs, so that what depends on it is made again.
same = $(and $(findstring x$1x,x$2x),$(findstring x$2x,x$1x))
remember = $(if $(call same,$(if $(wildcard $1),$(file <$1),new),$(strip $2)),,$(file >$1,$(strip $2)))
$(call remember,$(B)/flags,$(CXX) $(CPPFLAGS) $(CXXFLAGS) $(CFLAGS) $(LDFLAGS))

# Folders whose speed is that of disk, kernel and network are compiled for size: 2.4 MB less to keep on flash and in memory.
# For api and apiserver (0.9 MB of it) the server's processor time per create, get, patch and watch event was measured
# to be the same within noise.
COLD := admission agent api apiserver app audit auth client controllers crypt dns grpc kubeconfig kubectl kustomize network os output \
        proxy runtime scheduler/devices scheduler/volumes tree source helm render gitops fleet rollouts web support upgrade
COLD += onsite
COLD += tunnel
COLD += identity lan
COLD += estate
COLD += cni gateway balancer policy issuer etcd raft peers replica backup
COLD += neighbours supply
COLD += corefile libc resolver
# Files of the other folders that no request of the API passes, nor the scheduler for each node.
COLD_FILES := $(foreach f,auth_challenge channels dial guarded_client proxy socket_stream spdy stream_client upgrade websocket,http/$f) \
              $(foreach f,annotations backend entrance filtering password_checker passwords pod_tls proxy registrar setup translate,ingress/$f) \
              $(foreach f,access_log client_tls doors hello proxy_protocol reception relay sockets tcp_port udp_port,ingress/$f) \
              $(foreach f,go_format json_text jsonpath jsonpath_parse unquote yaml yaml_emit yaml_scalar,json/$f) \
              $(foreach f,extension gangs planner planner_decisions preemption profile scheduler views,scheduler/$f)

# ---- units ------------------------------------------------------------------------------------------

# Most of a file's compile time goes into templates that its neighbours need as well, so a release compiles the sources of a
# folder together, up to UNIT kilobytes at once (test/tools/units.py). What a file keeps to itself (unnamed namespaces, static)
# therefore has a name that no other file of its folder, with all below it, uses; only tests may share names, and are then
# compiled apart. V=debug has smaller units, so that an edit costs less; `UNIT=` compiles file by file.
UNIT ?= $(if $(filter debug,$(V)),150,550)
SIM_STORY := $(filter $(patsubst %,test/sim/%.cc,%_users users autonomy_witness crowd idle life rivals runtime server settled store_life tunnels witness world),$(FILES))
ifneq ($(UNIT),)
UNIT_SRCS := $(filter-out %_fuzz.cc,$(filter src/%.cc,$(FILES)))
# One directory for each size, so that variants do not overwrite each other's units.
UNITS := $(GEN)/unit/$(UNIT)
$(shell mkdir -p $(UNITS))
$(call remember,$(UNITS)/list,$(UNIT) $(COLD) $(COLD_FILES) $(UNIT_SRCS))
$(UNITS)/list: ;
-include $(UNITS)/units.mk
$(UNITS)/units.mk: test/tools/units.py $(UNITS)/list $(filter %_test.cc,$(UNIT_SRCS)) $(SIM_STORY)
	@$(PYTHON) test/tools/units.py $(UNIT) $(UNITS) '$(SIM_STORY)' $(COLD) $(COLD_FILES) >$@.$$$$ && mv $@.$$$$ $@
endif
