#include "net/cni/plugins.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>

#include "lib/base/absence.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/user_file.h"

namespace skerry::cni {
namespace {

constexpr size_t kLongestText = 1 << 20, kLongestComplaint = 500;

bool is_known_version(std::string_view version) {
  constexpr std::string_view kVersions[] = {"0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0"};
  return std::ranges::count(kVersions, version) > 0;
}

// Files in memory, not pipes: nothing blocks, whatever a plugin reads, writes or leaves running.
Result<os::Fd> memory_file(std::string_view content = "") {
  os::Fd fd(::memfd_create("cni", MFD_CLOEXEC));
  if (!fd) return errno_error("memfd_create", errno);
  TRY(os::write_all(fd.get(), content));
  ::lseek(fd.get(), 0, SEEK_SET);
  return fd;
}

std::string beginning_of(const os::Fd& fd, size_t most) {
  std::string text(std::min(most, static_cast<size_t>(std::max<off_t>(::lseek(fd.get(), 0, SEEK_END), 0))), '\0');
  text.resize(static_cast<size_t>(std::max<ssize_t>(::pread(fd.get(), text.data(), text.size(), 0), 0)));
  return text;
}

Result<Json> run_plugin(const Call& call, const std::string& command, const Json& plugin, const Json& previous) {
  const std::string type = json::str(plugin, "type"), who = "CNI plugin " + type;
  os::SpawnOptions options;
  for (const std::string& dir : call.bin_dirs)
    if (options.argv.empty() && ::access((dir + "/" + type).c_str(), X_OK) == 0) options.argv = {dir + "/" + type};
  if (options.argv.empty()) return Error(Reason::kNotFound, who + " is not in " + join(call.bin_dirs, ", "));
  const char* path = std::getenv("PATH");  // they call iptables and the like
  options.env = {"CNI_COMMAND=" + command,
                 "CNI_CONTAINERID=" + call.container,
                 "CNI_NETNS=" + call.netns,
                 "CNI_IFNAME=" + call.interface,
                 "CNI_ARGS=" + call.args,
                 "CNI_PATH=" + join(call.bin_dirs, ":"),
                 std::string("PATH=") + (path ? path : "/usr/sbin:/usr/bin:/sbin:/bin")};
  const os::Fd in = TRY(memory_file(json::dump(input_for(call.list, plugin, call.offers, previous))));
  const os::Fd out = TRY(memory_file()), complaints = TRY(memory_file());
  options.stdin_fd = in.get(), options.stdout_fd = out.get(), options.stderr_fd = complaints.get();
  options.new_session = true;

  const Absence away;
  const pid_t pid = TRY(os::spawn(options));
  const auto process = os::open_pidfd(pid);
  const bool ended = process && os::wait_pidfd(process->get(), call.timeout);
  if (!ended) ::kill(-pid, SIGKILL);
  const int code = TRY(os::wait_for(pid));
  if (!process) return process.error();
  if (!ended) return Error(Reason::kTimeout, who + " did not finish " + command + " in time");
  Json answer = json::parse_json(beginning_of(out, kLongestText)).value_or(Json());
  if (code == 0 && (command != "ADD" || answer.is_object())) return answer;
  std::string why(trim(json::str(answer, "msg") + " " + json::str(answer, "details")));
  if (why.empty()) why = trim(beginning_of(complaints, kLongestComplaint));
  if (why.empty()) why = code == 0 ? "it gave no result" : "exit code " + std::to_string(code);
  return internal_error(who + " failed (" + command + "): " + why.substr(0, kLongestComplaint));
}

}  // namespace

Result<Json> parse_configuration(std::string_view text) {
  const auto wrong = [](const std::string& why) { return Error(Reason::kBadRequest, why); };
  Json list = TRY(json::parse_json(text));
  if (json::str(list, "name").empty()) return wrong("it has no name");
  if (!is_known_version(json::str(list, "cniVersion"))) return wrong("its cniVersion is not one of 0.3.0 to 1.1.0");
  if (!list.contains("plugins")) {
    Json only = list;
    list["plugins"].push_back(std::move(only));
  }
  if (json::list_of(list, "plugins").empty()) return wrong("it has no plugins");
  for (const Json& plugin : json::list_of(list, "plugins"))
    if (const std::string type = json::str(plugin, "type"); type.empty() || type.find('/') != std::string::npos)
      return wrong("a plugin's type has to be the name of a file");
  return list;
}

Result<Json> find_configuration(const std::string& dir) {
  std::string faults;
  for (const std::string& name : os::list_directory(dir).value_or(std::vector<std::string>())) {
    if (!name.ends_with(".conflist") && !name.ends_with(".conf") && !name.ends_with(".json")) continue;
    const auto text = os::read_user_text(dir + "/" + name, kLongestText);
    auto list = text ? parse_configuration(*text) : text.error();
    if (list) return list;
    if (faults.empty()) faults = " (" + name + ": " + list.error().message + ")";
  }
  return Error(Reason::kServiceUnavailable, "no CNI configuration in " + dir + faults);
}

Json input_for(const Json& list, const Json& plugin, const Json& offers, const Json& previous) {
  Json input = plugin;
  input["name"] = json::str(list, "name");
  input["cniVersion"] = json::str(list, "cniVersion");
  for (const char* ours : {"capabilities", "runtimeConfig", "prevResult"}) input.erase(ours);
  for (auto it = offers.begin(); it != offers.end(); ++it)
    if (json::boolean(plugin, {"capabilities", it.key()})) input["runtimeConfig"][it.key()] = it.value();
  if (!previous.is_null()) input["prevResult"] = previous;
  return input;
}

bool has_capability(const Json& list, std::string_view name) {
  return std::ranges::any_of(json::list_of(list, "plugins"), [&](const Json& plugin) {
    return json::boolean(plugin, {"capabilities", name});
  });
}

std::vector<std::string> addresses_in(const Json& result, bool v6_first) {
  const Json& interfaces = json::list_of(result, "interfaces");
  std::vector<std::string> found(2);
  for (const Json& ip : json::list_of(result, "ips")) {
    const auto index = static_cast<uint64_t>(json::integer(ip, "interface", -1));
    if (index < interfaces.size() && json::str(interfaces[static_cast<size_t>(index)], "name") != "eth0") continue;
    const std::string text = json::str(ip, "address");
    const auto address = IpAddress::parse(text.substr(0, text.find('/')));
    if (!address) continue;
    if (std::string& place = found[(address->bits() == 128) != v6_first]; place.empty()) place = address->str();
  }
  std::erase(found, "");
  return found;
}

Result<Json> add(const Call& call) {
  Json result;
  for (const Json& plugin : json::list_of(call.list, "plugins")) result = TRY(run_plugin(call, "ADD", plugin, result));
  return result;
}

Status remove(const Call& call, const Json& result) {
  const Json& plugins = json::list_of(call.list, "plugins");
  const Json previous = json::str(call.list, "cniVersion").starts_with("0.3.") ? Json() : result;
  Status all;
  for (size_t i = plugins.size(); i-- > 0;) {
    // A plugin that is not installed has made nothing, unless the pod was set up to its end.
    const auto done = run_plugin(call, "DEL", plugins[i], previous);
    if (!done && !(done.error().is(Reason::kNotFound) && result.is_null())) all = done.error();
  }
  return all;
}

}  // namespace skerry::cni
