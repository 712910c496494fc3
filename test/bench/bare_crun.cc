#include "../bench/bare_crun.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <stdexcept>

#include "../bench/measure.h"
#include "../harness/process.h"
#include "lib/json/json.h"
#include "lib/os/process.h"

namespace skerry::bench {
namespace {

std::filesystem::path tools_directory() { return std::filesystem::path(test::tool("")).parent_path().parent_path(); }

void run_or_throw(const std::vector<std::string>& argv) {
  const test::Output output =
      test::run(argv, {.input = {}, .env = {}, .netns = {}, .timeout = std::chrono::minutes(5)});
  if (output.code != 0) throw std::runtime_error(argv[0] + " failed: " + output.err);
}

std::string crun_library_path() {
  std::string path;
  for (const char* parent : {"crun/lib", "crun/usr/lib"}) {
    std::error_code absent;
    for (const auto& entry : std::filesystem::directory_iterator(tools_directory() / parent, absent))
      path += (path.empty() ? "" : ":") + entry.path().string();
  }
  return path;
}

// crun refuses a hybrid layout whose v2 hierarchy has controllers.
void hide_unified_hierarchy() {
  if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_SLAVE | MS_REC, nullptr) != 0)
    throw std::runtime_error("cannot create a mount namespace");
  umount2("/sys/fs/cgroup/unified", MNT_DETACH);
}

void unpack_busybox(const std::string& scratch, const std::string& root) {
  std::filesystem::create_directory(root);
  run_or_throw({"tar", "-xf", test::image("busybox.tar"), "-C", scratch});
  const Json manifest = Json::parse(test::read_file(scratch + "/manifest.json"));
  for (const Json& layer : manifest.at(0).at("Layers"))
    run_or_throw({"tar", "-xf", scratch + "/" + layer.get<std::string>(), "-C", root});
}

}  // namespace

void BareCrun::fetch() {
  if (std::filesystem::exists(tools_directory() / "crun")) return;
  const char* third_party = getenv("SKERRY_THIRD_PARTY_DIR");
  run_or_throw({"test/tools/fetch_crun.sh", tools_directory(), third_party != nullptr ? third_party : ""});
}

BareCrun::BareCrun() : library_path_(crun_library_path()) {
  const std::string& bundle = directory_.path();
  hide_unified_hierarchy();
  unpack_busybox(bundle, bundle + "/rootfs");
  run({"spec", "--bundle", bundle});
  Json config = Json::parse(test::read_file(bundle + "/config.json"));
  config["process"]["terminal"] = false;
  config["process"]["args"] = {"sleep", "1000000"};
  test::write_file(bundle + "/config.json", config.dump());
}

double BareCrun::time_start(bool with_cgroups) {
  const std::string name = "bench-" + std::to_string(getpid()) + "-" + std::to_string(containers_++);
  const std::string manager = with_cgroups ? "--cgroup-manager=cgroupfs" : "--cgroup-manager=disabled";
  const TimePoint start = now();
  run({manager, "run", "--detach", "--bundle", directory_.path(), name});
  const double seconds = seconds_since(start);
  run({manager, "delete", "--force", name});
  return seconds;
}

void BareCrun::run(const std::vector<std::string>& arguments) const {
  // Not a pipe, which a detached container would keep open.
  const std::string log_path = directory_.path() + "/log";
  const os::Fd log(open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  os::SpawnOptions options;
  options.argv = {tools_directory() / "crun/usr/bin/crun", "--root", directory_.path() + "/state"};
  options.argv.insert(options.argv.end(), arguments.begin(), arguments.end());
  options.env = {"LD_LIBRARY_PATH=" + library_path_};
  options.stderr_fd = log.get();
  const Result<pid_t> pid = os::spawn(options);
  if (!pid) throw std::runtime_error(pid.error().message);
  if (os::wait_for(*pid).value_or(-1) != 0) throw std::runtime_error("crun failed: " + test::read_file(log_path));
}

}  // namespace skerry::bench
