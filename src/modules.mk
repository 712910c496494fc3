# Which modules and sources there are, and how the sources are grouped into units.
$(shell mkdir -p $(B) $(GEN) $(TP))
# Sorted: the order of objects is that of the executable.
FILES := $(sort $(shell find src test -type f \( -name '*.cc' -o -name '*.c' -o -name '*.h' \) 2>/dev/null))
SRC := $(filter src/%.cc src/%.c,$(FILES))
HEADERS := $(filter src/%.h,$(FILES))

# MODULES (lowest first), DIR_<module>, and CLOSURE_<module>: all that it depends on, itself last.
-include build/layers.mk
build/layers.mk: src/LAYERS test/tools/layers.py
	@$(PYTHON) test/tools/layers.py --make > $@.$$$$ && mv $@.$$$$ $@
src/LAYERS: ;
closure = $(sort $(foreach m,$1,$(CLOSURE_$m)))
module_of = $(strip $(foreach m,$(MODULES),$(if $(filter $(DIR_$m)/%,$1),$m)))

# A module's files: sources, tests, fuzz targets, objects.
lib_srcs = $(filter-out %_test.cc %_fuzz.cc,$(filter $(DIR_$1)/%,$(SRC)))
test_srcs = $(filter $(DIR_$1)/%_test.cc,$(SRC))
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

# These are compiled for speed, because requests pass through them. All else is compiled for size.
FAST := lib/base lib/json lib/http lib/cel lib/sqlite kube/api store/store control/registry control/apiserver \
  control/scheduler net/ingress ops/history
# Their parts that no request passes, and that the scheduler does not run for each node.
NOT_FAST := $(addprefix lib/http/,auth_challenge blocking_connection channels dial guarded_client http1_head proxy socket_stream spdy \
    stream_client upgrade websocket) \
  $(addprefix lib/json/,go_format json_text jsonpath jsonpath_parse unquote yaml yaml_emit yaml_scalar) \
  $(addprefix kube/api/,admission_expressions api_service cron_schedule csi device_selector discovery dns_settings expression_types \
    gateway ignored_fields ingress local_path machine network_policy openapi openapi_paths openapi_protobuf \
    openapi_schema pod_certificates pod_resize policy_type_check replication replication_reports schema_builder standby strategic_diff structural table table_core \
    table_extensions table_other table_storage table_workloads testing traffic volume_data volume_snapshot) \
  $(addprefix kube/api/validate/,access_reviews addresses admission api_service autoscaler claims client_config cluster definition \
    device_claims device_slices devices endpoints flow_control ingress job job_status limit_range network_policy nodes \
    persistent_volumes pod_certificates policies rbac resource_quota service signing_requests storage webhooks workloads) \
  $(addprefix control/apiserver/,aggregation audit_trail availability built_in_crds connect connect_options control_plane custom_kinds \
    defaults join join_credentials join_tokens kept_tokens kubelet_endpoint kubelet_path left_over providers proxy_rules reviews \
    service_endpoints system_paths token_request tunnel_paths usage) \
  $(addprefix ops/history/,routes timeline usage) \
  $(addprefix control/scheduler/,devices extension gangs planner planner_decisions pod_demand preemption profile scheduler views volumes) \
  $(addprefix net/ingress/,access_log annotations backend client_tls doors entrance filtering hello password_checker passwords pod_tls \
    proxy proxy_protocol reception registrar relay setup sockets tcp_port translate udp_port)
# Single files of other modules that each write passes.
FAST_FILES := $(patsubst %,src/%.cc,kube/client/event_correlator lib/archive/deflate_matches ops/support/scrubber \
  $(addprefix kube/auth/,authorizer node_authorizer pod_references policy_rule rbac) \
  $(addprefix control/admission/,plugin pod_defaults service_account))
FAST_SRCS := $(FAST_FILES) $(filter-out $(foreach p,$(NOT_FAST),src/$p.cc src/$p/%),$(filter $(foreach p,$(FAST),src/$p/%),$(SRC)))

# ---- units ------------------------------------------------------------------------------------------

# Most of a file's compile time goes into templates that its neighbours need as well, so a release compiles the sources of a
# module together, up to UNIT kilobytes at once (test/tools/units.py). What a file keeps to itself (unnamed namespaces, static)
# therefore has a name that no other file of its module, with all below it, uses; only tests may share names, and are then
# compiled apart. V=debug has smaller units, so that an edit costs less; `UNIT=` compiles file by file.
UNIT ?= $(if $(filter debug,$(V)),150,550)
SIM_STORY := $(filter $(patsubst %,test/sim/%.cc,%_users users autonomy_witness crowd idle life rivals runtime server settled store_life tunnels witness world),$(FILES))
ifneq ($(UNIT),)
UNIT_SRCS := $(filter-out %_fuzz.cc,$(filter src/%.cc,$(FILES)))
# One directory for each size, so that variants do not overwrite each other's units.
UNITS := $(GEN)/unit/$(UNIT)
$(shell mkdir -p $(UNITS))
$(call remember,$(UNITS)/list,$(UNIT) $(FAST_SRCS) $(UNIT_SRCS))
$(UNITS)/list: ;
-include $(UNITS)/units.mk
$(UNITS)/units.mk: test/tools/units.py src/LAYERS $(UNITS)/list $(filter %_test.cc,$(UNIT_SRCS)) $(SIM_STORY)
	@$(PYTHON) test/tools/units.py $(UNIT) $(UNITS) '$(SIM_STORY)' $(FAST_SRCS) >$@.$$$$ && mv $@.$$$$ $@
endif
