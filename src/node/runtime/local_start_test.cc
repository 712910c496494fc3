// The work that the start of a container saves, with the real crun.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <future>

#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "node/runtime/seccomp_cache.h"
#include "node/runtime/test_seccomp_run.h"
#include "node/runtime/test_support.h"

namespace skerry::runtime {
namespace {

bool can_start_containers() {
  const std::string why = testing::TestRuntime::unavailable();
  if (!why.empty()) MESSAGE("skipped: " << why);
  return why.empty();
}

std::string run_confined(testing::TestRuntime& rt, const std::string& sandbox, std::vector<std::string> capabilities) {
  ContainerConfig config = rt.container({"/bin/sleep", "1000"});
  config.seccomp.type = Seccomp::Type::kRuntimeDefault;
  config.add_capabilities = std::move(capabilities);
  return rt.run(sandbox, config);
}

SeccompFilter loaded_filter(const testing::TestRuntime& rt, const std::string& id) {
  return decode_seccomp_filter(os::read_file(rt.options.run_dir + "/crun/" + id + "/seccomp.bpf").value());
}

Json oci_config(const testing::TestRuntime& rt, const std::string& id) {
  return Json::parse(os::read_file(rt.options.run_dir + "/c/" + id.substr(0, 16) + "/config.json").value());
}

// Returns the most steps that `shortened` takes for a call.
int check_same_filter(const SeccompFilter& compiled, const SeccompFilter& shortened) {
  int differences = 0, most_steps = 0;
  for (const uint32_t arch :
       std::initializer_list<uint32_t>{AUDIT_ARCH_X86_64, AUDIT_ARCH_I386, AUDIT_ARCH_AARCH64, AUDIT_ARCH_ARM})
    for (const uint32_t base : {0U, 0xf0000U, 0x40000000U, UINT32_MAX - 599})  // With ARM's own calls, and x32.
      for (uint32_t number = 0; number < 600; ++number)
        for (const uint64_t argument : {0ULL, 2ULL, 38ULL, 40ULL, 0x20000ULL, 0x10000000ULL, 0x100000028ULL}) {
          const seccomp_data call = testing::system_call(arch, base + number, argument);
          const testing::FilterRun run = testing::run_filter(shortened, call);
          differences += run.result != testing::run_filter(compiled, call).result ? 1 : 0;
          most_steps = std::max(most_steps, run.steps);
        }
  CHECK(differences == 0);
  return most_steps;
}

}  // namespace

TEST_CASE("container start: the default seccomp filter is shortened once for each set of capabilities") {
  if (!can_start_containers()) return;
  testing::TestRuntime rt;
  const std::string sandbox = rt->run_sandbox(rt.sandbox("pod"))->id;
  const auto can_unshare = [&](const std::string& id, const char* option) {
    return rt->exec_sync(id, {"/bin/unshare", option, "/bin/true"}, std::chrono::seconds(30)).value().exit_code == 0;
  };
  for (const bool is_admin : {false, true}) {
    CAPTURE(is_admin);
    const auto capabilities = is_admin ? std::vector<std::string>{"SYS_ADMIN"} : std::vector<std::string>{};
    const std::string first = run_confined(rt, sandbox, capabilities), second = run_confined(rt, sandbox, capabilities);
    const SeccompFilter compiled = loaded_filter(rt, first), shortened = loaded_filter(rt, second);
    CHECK(shortened.size() < compiled.size() * 2 / 3);
    CHECK(check_same_filter(compiled, shortened) < 60);
    const std::string status = "/proc/" + std::to_string(rt->container(second)->pid) + "/status";
    CHECK(os::read_file(status).value().find("Seccomp:\t2\n") != std::string::npos);
    // A user namespace needs no capability, so only the filter refuses it.
    CHECK(can_unshare(second, is_admin ? "-m" : "-U") == is_admin);

    Json portable = oci_config(rt, second);
    REQUIRE(replace_cached_filter_by_profile(portable));
    CHECK(portable["linux"]["seccomp"] == oci_config(rt, first)["linux"]["seccomp"]);
    CHECK(portable["annotations"].empty());
  }
}

TEST_CASE("container start: crun runs once, unless the container has hooks") {
  if (!can_start_containers()) return;
  testing::TestRuntime rt;
  const std::string calls = rt.directory + "/calls";
  rt.options.crun = rt.directory + "/logging-crun";
  const std::string script =
      "#!/bin/sh\necho \"$6\" >>" + calls + "\nexec " + rt.options.data_dir + "/bin/crun \"$@\"\n";
  REQUIRE(os::write_file_atomic(rt.options.crun, script, 0755));
  rt.restart();
  const std::string sandbox = rt->run_sandbox(rt.sandbox("pod"))->id;

  CHECK(rt.wait_exit(rt.run(sandbox, rt.container({"/bin/sh", "-c", "exit 7"}))).exit_code == 7);
  CHECK(os::read_file(calls).value() == "create\n");

  ContainerConfig hooked = rt.container({"/bin/sleep", "1000"});
  hooked.hooks.push_back({"poststart", "/bin/sh", {"sh", "-c", "echo hook >>" + calls}, {}});
  rt.run(sandbox, hooked);
  CHECK(os::read_file(calls).value() == "create\ncreate\nstart\nhook\n");
}

TEST_CASE("exec: a command has a result although its container ends before crun exits") {
  if (!can_start_containers()) return;
  testing::TestRuntime rt;
  const std::string waiting = rt.directory + "/waiting";
  rt.options.crun = rt.directory + "/slow-crun";
  const std::string script = "#!/bin/sh\n" + rt.options.data_dir + "/bin/crun \"$@\" || exit\n" +
                             "[ \"$6\" != exec ] || : >" + waiting + "\nwhile [ -e " + waiting + " ]; do :; done\n";
  REQUIRE(os::write_file_atomic(rt.options.crun, script, 0755));
  rt.restart();
  ContainerConfig config = rt.container({"/bin/sleep", "1000"});
  config.stop_signal = "SIGKILL";
  const std::string id = rt.run(rt->run_sandbox(rt.sandbox("pod"))->id, config);

  auto running = std::async(std::launch::async, [&] { return rt->exec_sync(id, {"/bin/sleep", "1000"}, {}); });
  while (!os::exists(waiting)) REQUIRE(running.wait_for(std::chrono::milliseconds(5)) == std::future_status::timeout);
  CHECK(rt->signal_container(id));
  rt.wait_exit(id);
  CHECK(os::remove_file(waiting));
  const auto result = running.get();
  REQUIRE(result);
  CHECK(result->exit_code == 137);
}

// crun runs from a read-only mount, or from a sealed copy in memory if its file is on a tmpfs.
TEST_CASE("container start: a container that waits for its start cannot write to crun") {
  if (!can_start_containers()) return;
  testing::TestRuntime rt;
  const std::string sandbox = rt->run_sandbox(rt.sandbox("pod"))->id;
  const std::string id = rt->create_container(sandbox, rt.container({"/bin/true"})).value();
  struct statvfs mount {};
  int seals = 0;
  const auto inspect = [&] {
    const std::string path = "/proc/" + std::to_string(rt->container(id)->pid) + "/exe";
    const os::Fd executable(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    CHECK(fstatvfs(executable.get(), &mount) == 0);
    seals = std::max(0, fcntl(executable.get(), F_GET_SEALS));
  };
  REQUIRE(rt->start_container(id, inspect));
  CHECK(((mount.f_flag & ST_RDONLY) != 0 || (seals & F_SEAL_WRITE) != 0));
  CHECK(rt.wait_exit(id).exit_code == 0);
}

}  // namespace skerry::runtime
