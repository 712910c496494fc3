# The compilers, and their flags for each variant.
have = $(firstword $(wildcard $(addsuffix /$1,$(subst :, ,$(PATH)))))
CCACHE := $(call have,ccache)
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_NOHASHDIR := 1
# Compiled headers differ from one build to the next: what went into them stands beside them as a sum.
export CCACHE_PCH_EXTSUM := 1
export CCACHE_SLOPPINESS := pch_defines,time_macros,include_file_mtime,include_file_ctime

# The host's g++ compiles for this machine. For another one, the build unpacks a cross compiler (embedded/third_party/compiler.sh).
GCC_MAJOR := 16
HOST_GCC := $(if $(call have,g++),$(shell g++ -dumpversion),none)
ifneq ($(filter-out deps help clean down demo format format-check layers release-report,$(or $(MAKECMDGOALS),all)),)
  ifneq ($(shell [ $(firstword $(subst ., ,$(HOST_GCC))) -ge $(GCC_MAJOR) ] 2>/dev/null && echo yes || true),yes)
    $(error Skerry needs GCC $(GCC_MAJOR) or later as gcc and g++ in PATH, and found $(HOST_GCC))
  endif
endif
CROSS_BIN := $(abspath $(TP))/compiler/usr/bin
TOOL := $(if $(CROSS),$(CROSS_BIN)/$(TRIPLE)-)
CC = $(TOOL)gcc
CXX = $(TOOL)g++
CXX_STANDARD := -std=c++23
C_STANDARD := -std=gnu23
# Clang 14, the default of Debian 12, cannot read the C++ headers of this GCC.
LLVM_MAJOR := 22
CLANG ?= clang-$(LLVM_MAJOR)
CLANGXX ?= clang++-$(LLVM_MAJOR)
PYTHON ?= python3
# g++ looks for an ld.lld without a version, which is in this directory. It links for all architectures; Debian 12's mold is young on arm.
LLD_DIR := $(patsubst %/,%,$(dir $(realpath $(call have,ld.lld-$(LLVM_MAJOR)))))
# A release is linked by lld, which makes it 0.1 MB smaller than mold does (-O2: strings that end alike share their bytes).
USES_MOLD := $(and $(if $(CROSS),,$(call have,mold)),$(if $(LLD_DIR),$(filter-out release,$(V)),yes))
LINKER := $(if $(USES_MOLD),-fuse-ld=mold,$(LLD_DIR:%=-fuse-ld=lld -B%))

# For the release and all third-party code. test/tools/check_hardening.py verifies the result.
# glibc has no start-up code for a static PIE on armhf, and that CPU has no control-flow protection.
HARDENING_amd64 := -fPIE -fcf-protection=full
HARDENING_arm64 := -fPIE -mbranch-protection=standard
HARDENING_armhf := -fno-pie
HARDENING := -fstack-protector-strong -fstack-clash-protection -D_FORTIFY_SOURCE=2 -frecord-gcc-switches $(HARDENING_$(ARCH))
# Two dashes, because libtool takes -static for itself.
LINK_STATIC := $(if $(filter armhf,$(ARCH)),--static -no-pie,-static-pie) -Wl,-z,relro,-z,now
# The sizes of off_t and time_t in Debian 13's libraries.
ABI_FLAGS_armhf := -D_FILE_OFFSET_BITS=64 -D_TIME_BITS=64
ABI_FLAGS := $(ABI_FLAGS_$(ARCH))
SYSROOT_LIBS := $(SYSROOT)/usr/lib/$(TRIPLE)

# A broken belief of nlohmann/json traps: telling where takes 2 % of the code, and the debug information tells it too.
# A failed assertion names its function without the template arguments, whose texts would take 0.6 MB.
FLAGS_release := -O2 -g1 -ffunction-sections -fdata-sections $(HARDENING) -D__PRETTY_FUNCTION__=__func__ '-DJSON_ASSERT(x)=((x)?void():__builtin_trap())'
FLAGS_debug := -O0 -g1 -fno-pie
# With libFuzzer's coverage counters, so that the fuzz targets link the same libraries as the end-to-end tests.
FLAGS_asan := -O0 -g1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=vptr,function -fno-sanitize-recover=all -fno-pie
FLAGS_tsan := -O0 -g1 -fsanitize=thread -fno-pie
FLAGS_fuzz := -O1 -g1 -fno-omit-frame-pointer -fsanitize=fuzzer-no-link,address,undefined,float-cast-overflow -fno-sanitize=vptr -fno-sanitize-recover=all

LINK_release := $(LINK_STATIC) -Wl,--gc-sections
LINK_debug := -static -no-pie
# Sanitizers need a shared C library, and the sysroot's libraries need the sysroot's.
LOADER_amd64 := ld-linux-x86-64.so.2
LOADER_arm64 := ld-linux-aarch64.so.1
SHARED_LIBS := $(abspath $(SYSROOT)/shared)
LINK_SHARED := -L$(SHARED_LIBS) -Wl,--dynamic-linker=$(SHARED_LIBS)/$(LOADER_$(ARCH)),-rpath,$(SHARED_LIBS)
LINK_asan := -fsanitize=address,undefined -no-pie $(LINK_SHARED)
LINK_tsan := -fsanitize=thread -no-pie $(LINK_SHARED)
LINK_fuzz := -fsanitize=address,undefined $(LINK_SHARED)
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
# The C++ headers come first, so that their #include_next finds the sysroot's C headers and not the host's.
cxx_headers = -nostdinc++ -isystem$2/usr/include/c++/$(GCC_MAJOR) -isystem$2/usr/include/$(TRIPLE_$1)/c++/$(GCC_MAJOR)
arch_cppflags = $(ABI_FLAGS_$1) $(call cxx_headers,$1,$2) -isystem $2/usr/include/$(TRIPLE_$1) -isystem $2/usr/include
CXX_HEADERS := $(call cxx_headers,$(ARCH),$(SYSROOT))
ARCH_CPPFLAGS := $(call arch_cppflags,$(ARCH),$(SYSROOT))
OWN_CPPFLAGS := -Isrc -Itest -I$(GEN) -isystem $(TP)/include $(HTTPLIB_DEFINES) -D_GNU_SOURCE -D_GLIBCXX_ASSERTIONS -DCURL_STATICLIB
CPPFLAGS := $(OWN_CPPFLAGS) $(ARCH_CPPFLAGS)
CXXFLAGS := $(CXX_STANDARD) -Wall -Wextra -pthread $(FLAGS_$(V)) $(if $(filter armhf,$(ARCH)),-Wno-psabi)
CFLAGS := $(C_STANDARD) -Wall -Wextra -pthread $(FLAGS_$(V))
LDFLAGS := $(LINK_$(V)) -pthread $(LINKER) -B$(SYSROOT_LIBS) -L$(SYSROOT_LIBS)
# Only what is called is linked, so every program may name them all.
SQLITE := $(TP)/lib/libsqlite3.a
SYSTEM_LIBS := $(SQLITE) -lnghttp2 -lcares -lssl -lcrypto -lcrypt -lyaml-cpp -lyaml -lbpf -lelf -lseccomp -lcap -larchive \
  -lminizip -lsodium -lbz2 -llz4 -lxxhash -lz -lzstd
# For tests, debug builds and lint. Only clang can check the lock annotations.
# doctest 2.4 includes <ciso646>, which has a #warning. A designated initializer leaves fields out on purpose.
CLANG_WARNINGS := -Wno-cpp -Wno-missing-designated-field-initializers -Wno-unused-command-line-argument -Werror=thread-safety
QUICK_CXX = $(CLANGXX) $(CPPFLAGS) $(CXXFLAGS) -O0 -U_FORTIFY_SOURCE $(CLANG_WARNINGS)
