# A cluster in one process, from a seed. What is not said through lib/base/thread.h is simulated below the libraries: calls
# of these functions get to test/sim (ld --wrap).
SIM_WRAPPED := $(addprefix pthread_,mutex_lock mutex_trylock mutex_unlock rwlock_rdlock rwlock_wrlock rwlock_tryrdlock rwlock_trywrlock \
    rwlock_unlock once) \
  __cxa_guard_acquire __cxa_guard_release __cxa_guard_abort sched_yield clock_gettime gettimeofday time nanosleep usleep sleep \
  getrandom getentropy syscall write pwrite pwrite64 ftruncate ftruncate64 fallocate fallocate64 fsync fdatasync mount umount2 \
  $(addprefix pthread_,create join detach self sigmask getspecific setspecific cond_wait cond_timedwait cond_clockwait cond_signal \
    cond_broadcast) \
  socket socketpair bind listen accept4 connect shutdown close read send sendmsg recv poll getsockopt setsockopt getsockname getpeername \
  fcntl fcntl64 eventfd epoll_create1 epoll_ctl epoll_wait timerfd_create timerfd_settime
SIM_MODULES := $(sort $(call closure,agent) $(call closure,apiserver) $(call closure,controllers) $(call closure,scheduler) \
  $(call closure,gitops) $(call closure,join) $(call closure,rebalancer))
SIM_OBJECTS := $(call objects,$(filter-out %_test.cc test/sim/members/% test/sim/volumes/% test/sim/history.cc $(if $(UNIT),$(SIM_STORY)),$(filter test/sim/%.cc,$(FILES))) $(TEST_UNITS_story) \
  src/app/server/cluster_work.cc src/app/server/definitions.cc)
# As for the executable: the libraries' copies of templates are the optimised ones.
$(B)/sim: LINK_FIRST = -Wl,--start-group $(call libs,json base api registry store) -Wl,--end-group
$(B)/sim $(B)/sim-members: private LDFLAGS += $(SIM_WRAPPED:%=-Wl,--wrap=%)
$(call objects,src/app/server/definitions.cc): | $(GEN)/embedded/definitions.h
$(B)/sim: $(SIM_OBJECTS) $(OBJ)/gen/embedded/definitions.o $(call libs,$(SIM_MODULES)) $(call http_libs,$(SIM_MODULES))
	$(link)
$(SIM_OBJECTS) $(call objects,$(filter test/sim/%_test.cc,$(FILES))): | $(foreach f,$(SIM_MODULES),$(GEN_HDRS_$f)) $(call http_headers,$(SIM_MODULES))

# The members of a replicated store, without all that stands on it.
SIM_MEMBERS_MODULES := $(sort $(call closure,replicated) $(call closure,raft_transport))
SIM_MEMBERS_OBJECTS := $(call objects,$(filter test/sim/members/%.cc,$(FILES))) \
  $(patsubst %,$(OBJ)/test/sim/%.o,disk fiber history kernel libc main moment network scheduler simulation)
$(B)/sim-members: $(SIM_MEMBERS_OBJECTS) $(call libs,$(SIM_MEMBERS_MODULES)) $(call http_libs,$(SIM_MEMBERS_MODULES))
	$(link)

$(SIM_MEMBERS_OBJECTS): | $(foreach f,$(SIM_MEMBERS_MODULES),$(GEN_HDRS_$f))

# The protocol of synchronous volumes. It does no I/O of its own, so nothing is wrapped.
SIM_VOLUMES_MODULES := $(call closure,replication)
SIM_VOLUMES_OBJECTS := $(call objects,$(filter test/sim/volumes/%.cc,$(FILES)))
$(B)/sim-volumes: $(SIM_VOLUMES_OBJECTS) $(call libs,$(SIM_VOLUMES_MODULES))
	$(link)
$(SIM_VOLUMES_OBJECTS): | $(foreach f,$(SIM_VOLUMES_MODULES),$(GEN_HDRS_$f))

# The simulated kernel runs for every system call, so it is optimised. The scenarios are large and run rarely.
ifeq ($(V),release)
$(patsubst %,$(OBJ)/test/sim/%.o,disk fiber history kernel libc network scheduler simulation): QUICK :=
# The checked longjmp refuses to switch stacks.
$(OBJ)/test/sim/fiber.o: private CXXFLAGS += -U_FORTIFY_SOURCE
endif

# What simulates and what judges a history have tests of their own, and the control plane alone runs there in a simulation.
SIM_TESTED := $(call objects,$(filter test/sim/%_test.cc,$(FILES))) $(addprefix $(OBJ)/test/sim/,checks.o fiber.o history.o moment.o scheduler.o simulation.o)
SIM_TESTED_MODULES := $(sort $(call closure,apiserver) $(call closure,controllers) $(call closure,scheduler) $(call closure,join))
$(B)/test_sim: $(SIM_TESTED) $(OBJ)/test/tools/doctest_main.o $(call libs,$(SIM_TESTED_MODULES)) $(call http_libs,$(SIM_TESTED_MODULES))
	$(link)
UNIT_TESTS += $(B)/test_sim
test-programs test-unit: $(B)/test_sim
PROGRAMS_sim := $(B)/sim $(B)/sim-members $(B)/sim-volumes
bench: $(B)/sim

.PHONY: sim sim-thousand sim-members sim-volumes sim-volumes-faults test-sim
test-sim: $(B)/test_sim
	@$(B)/test_sim $(TEST_ARGS)
sim_run = $(B)/$1 $(or $(SEED),$$(date +%s) $$(($(or $(SECONDS),600) / $2)) $(SEEDS))
sim: $(B)/sim $(B)/sim-members $(B)/test_sim ## a simulated cluster under faults: SEED=n one of them, SECONDS=600 or SEEDS=1000 for as many, and sim-members
	@$(call sim_run,sim,2) $(if $(SEED),,&& $(call sim_run,sim-members,2))
sim-thousand: $(B)/sim ## 1,000 agents (NODES=n) are cut off and return at once; takes minutes and some gigabytes
	@$(B)/sim --crowd $(or $(NODES),1000) $(or $(SEED),1)
sim-members: $(B)/sim-members ## the replicated store of several servers under faults, likewise
	@$(call sim_run,sim-members,1)
sim-volumes: $(B)/sim-volumes ## the protocol of synchronous volumes under faults, likewise
	@$(call sim_run,sim-volumes,1)
sim-volumes-faults: $(B)/sim-volumes $(PCHS) ## plant mistakes in that protocol, and fail unless the simulation finds each; takes minutes
	@$(PYTHON) test/sim/volumes/planted_faults.py --only '$(PLANT)' --link '$(CXX) $(LDFLAGS)' \
	  --compile '$(subst ','"'"',$(QUICK_CXX)) $(if $(QUICK),-include-pch $(PCH)/quick.pch)' \
	  --inputs '$(SIM_VOLUMES_OBJECTS) -Wl,--start-group $(call libs,$(filter-out replication,$(SIM_VOLUMES_MODULES))) -Wl,--end-group $(SYSTEM_LIBS)'
