# The compilers, and their flags for each variant.
have = $(firstword $(wildcard $(addsuffix /$1,$(subst :, ,$(PATH)))))
CCACHE := $(call have,ccache)
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_NOHASHDIR := 1
# Compiled headers differ from one build to the next: what went into them stands beside them as a sum.
export CCACHE_PCH_EXTSUM := 1
export CCACHE_SLOPPINESS := pch_defines,time_macros,include_file_mtime,include_file_ctime

TOOL := $(if $(CROSS),$(TRIPLE)-)
CC = $(TOOL)gcc
CXX = $(TOOL)g++
CLANG ?= clang
CLANGXX ?= clang++
PYTHON ?= python3
# Cross compilers look for a linker of that architecture's name; lld is one for all. mold's of Debian 12 is young on arm.
LLD_DIR := $(patsubst %/,%,$(dir $(realpath $(call have,ld.lld))))
# A release is linked by lld, which makes it 0.1 MB smaller than mold does (-O2: strings that end alike share their bytes).
LINKER := $(if $(CROSS),$(LLD_DIR:%=-fuse-ld=lld -B%),$(if $(and $(call have,mold),$(if $(LLD_DIR),$(filter-out release,$(V)),x)),-fuse-ld=mold,$(LLD_DIR:%=-fuse-ld=lld)))

# A broken belief of nlohmann/json traps: telling where takes 2 % of the code, and the debug information tells it too.
FLAGS_release := -O2 -g1 -ffunction-sections -fdata-sections -fno-pie '-DJSON_ASSERT(x)=((x)?void():__builtin_trap())'
FLAGS_debug := -O0 -g1 -fno-pie
# With libFuzzer's coverage counters, so that the fuzz targets link the same libraries as the end-to-end tests.
FLAGS_asan := -O0 -g1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=vptr,function -fno-sanitize-recover=all -fno-pie
FLAGS_tsan := -O0 -g1 -fsanitize=thread -fno-pie
FLAGS_fuzz := -O1 -g1 -fno-omit-frame-pointer -fsanitize=fuzzer-no-link,address,undefined,float-cast-overflow -fno-sanitize=vptr -fno-sanitize-recover=all

# Not position independent: relocating at start would dirty pages in every per-pod shim process.
LINK_release := -static -no-pie -Wl,--gc-sections
LINK_debug := -static -no-pie
LINK_asan := -fsanitize=address,undefined -no-pie
LINK_tsan := -fsanitize=thread -no-pie
LINK_fuzz := -fsanitize=address,undefined
ifneq ($(filter asan tsan fuzz,$(V)),)
  CC := $(CLANG)
  CXX := $(CLANGXX)
endif
ifneq ($(and $(CROSS),$(filter-out release debug,$(V))),)
  $(error V=$(V) cannot be cross-compiled)
endif
ifndef FLAGS_$(V)
  $(error unknown variant V=$(V): use release, debug, asan or tsan)
endif

# httplib must see the same definitions in every translation unit. USE_POLL: select() fails for fds >= 1024.
HTTPLIB_DEFINES := -DCPPHTTPLIB_OPENSSL_SUPPORT -DCPPHTTPLIB_ZLIB_SUPPORT -DCPPHTTPLIB_USE_POLL
# armhf: off_t has 32 bits unless told otherwise; time_t keeps them, as in the libraries of Debian 12.
ARCH_CPPFLAGS := $(if $(filter armhf,$(ARCH)),-D_FILE_OFFSET_BITS=64) \
                 $(if $(CROSS),-isystem $(SYSROOT)/usr/include/$(TRIPLE) -isystem $(SYSROOT)/usr/include)
CPPFLAGS := -Isrc -Itest -I$(GEN) -isystem $(TP)/include $(HTTPLIB_DEFINES) -D_GNU_SOURCE -DCURL_STATICLIB $(ARCH_CPPFLAGS)
CXXFLAGS := -std=c++20 -Wall -Wextra -pthread $(FLAGS_$(V)) $(if $(filter armhf,$(ARCH)),-Wno-psabi)
CFLAGS := -std=gnu11 -Wall -Wextra -pthread $(FLAGS_$(V))
LDFLAGS := $(LINK_$(V)) -pthread $(LINKER) $(if $(CROSS),-B$(SYSROOT)/usr/lib/$(TRIPLE) $(foreach d,usr/lib lib,-L$(SYSROOT)/$d/$(TRIPLE)))
# Only what is called is linked, so every program may name them all.
SQLITE := $(TP)/lib/libsqlite3.a
SYSTEM_LIBS := $(SQLITE) -lnghttp2 -lcares -lssl -lcrypto -lcrypt -lyaml-cpp -lyaml -lbpf -lelf -lseccomp -lcap -larchive -lz -lzstd
# For tests, debug builds and lint. Only clang can check the lock annotations.
QUICK_CXX = $(CLANGXX) $(CPPFLAGS) $(CXXFLAGS) -O0 -Wno-unused-command-line-argument -Werror=thread-safety
