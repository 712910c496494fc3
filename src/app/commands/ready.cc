// `skerry ready`: waits until the node of this machine is ready, and says what it waits for if it does not become so.
#include <signal.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/commands.h"
#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/options.h"
#include "app/config/salvage.h"
#include "app/config/service_files.h"
#include "app/config/settings.h"
#include "app/node/enrolling.h"
#include "app/node/lifecycle.h"
#include "control/cluster/datastore.h"
#include "delivery/fleet/site/live_status.h"
#include "kube/api/servers.h"
#include "kube/client/remote_client.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "node/join/server_search.h"
#include "ops/local_api/local_api.h"

namespace skerry::app {
namespace {

constexpr int kNotRunning = 3, kNotCurrent = 4;
constexpr auto kPause = std::chrono::milliseconds(100);
constexpr auto kTimeForNode = std::chrono::seconds(2);
// A service manager may need a moment to start the process.
constexpr auto kNoProcess = std::chrono::seconds(15);

struct Asked {
  std::vector<std::string> args;
  std::map<std::string, std::string> environment;
  std::string command;  // "server", "agent" or unknown
  std::chrono::seconds timeout{0};
  bool current = false;            // ask whether the process runs what is installed
  bool connected = false;          // a site must also have reached its hub
  std::vector<std::string> files;  // of the service
};

Result<Asked> ask(const Args& args) {
  Asked out;
  out.environment = process_environment();
  std::string named;  // service
  for (size_t i = 0; i < args.size(); ++i) {
    const std::string flag = args[i].substr(0, args[i].find('='));
    if (args[i] == "--current") {
      out.current = true;
      continue;
    }
    if (args[i] == "--connected") {
      out.connected = true;
      continue;
    }
    if (flag != "--service" && flag != "--timeout") {
      out.args.push_back(args[i]);
      continue;
    }
    if (flag == args[i] && i + 1 == args.size()) return Error(Reason::kBadRequest, flag + " needs a value");
    const std::string value = flag == args[i] ? args[++i] : args[i].substr(flag.size() + 1);
    if (flag == "--timeout") {
      auto seconds = parse_int(ends_with(value, "s") ? value.substr(0, value.size() - 1) : value);
      if (!seconds || *seconds < 0 || *seconds > 86400)
        return Error(Reason::kBadRequest, "--timeout: \"" + value + "\" is not a number of seconds");
      out.timeout = std::chrono::seconds(*seconds);
      continue;
    }
    named = value;
  }
  // Where nothing else is said, the one that there is.
  const auto services = find_services();
  if (named.empty() && out.args.empty() && services.size() == 1) named = services.front().name;
  if (named.empty()) return out;
  auto it = std::find_if(services.begin(), services.end(), [&](const Service& s) { return s.name == named; });
  if (it == services.end())
    return Error(Reason::kBadRequest, "there is no service " + named + " on this host. Check --service");
  out.environment = it->environment;
  out.args.insert(out.args.begin(), it->args.begin(), it->args.end());
  out.command = it->command;
  out.files = {it->file, it->environment_file};
  return out;
}

pid_t pid_in(const std::string& path) {
  auto text = os::read_file(path, 64);
  return text ? static_cast<pid_t>(parse_int(trim(*text)).value_or(0)) : 0;
}

// All that its mirror knows of.
std::vector<std::string> servers_of_node(const Layout& layout) {
  const auto answer =
      ask_own_node(layout, "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes", kTimeForNode);
  const Json slice = json::parse_json(answer.value_or("")).value_or(Json());
  return api::servers_in(json::str(slice, {"metadata", "annotations", api::kServersAnnotation}));
}

// What is not as it should be yet; nothing: ready.
Status look(const Options& options, const Layout& layout, const std::string& command, pid_t pid, const Clock& clock) {
  if (const auto state = os::read_file(enrollment_state_file(layout)))
    return Error(Reason::kServiceUnavailable, *state);
  if (pid_in(layout.ready_file()) != pid)
    return Error(Reason::kServiceUnavailable, "skerry (process " + std::to_string(pid) + ") is still starting");
  if (auto trouble = os::read_file(layout.trouble_file()))
    return Error(Reason::kServiceUnavailable, "the API server is unavailable: " + std::string(trim(*trouble)));
  auto remote = TRY(way_to_server(options, layout, command));
  if (const std::string silence = ask_own_node(layout, kUplinkPath, kTimeForNode).value_or(""); !silence.empty())
    return Error(Reason::kServiceUnavailable,
                 "node " + node_name(options) + " runs its pods by itself: " + silence + " (" + remote.server + ")");
  remote.timeout = std::chrono::seconds(5);
  const std::string name = node_name(options);
  const bool has_node = command != "server" || !options.flag("disable-agent");
  auto answer = ask_for_state(remote, has_node ? name : "", clock);
  if (!answer && command != "server") {
    std::vector<std::string> others = servers_of_node(layout);
    for (const std::string& spare : ServerSearch(enrollment_options(options), layout).spares()) others.push_back(spare);
    for (const std::string& other : others) {
      remote.server = other;
      if (auto there = ask_for_state(remote, name, clock)) {
        answer = std::move(there);
        break;
      }
    }
  }
  const api::ObjectPtr node = TRY(answer);
  if (!has_node) return {};
  const Json object = node->json();
  for (const Json& c : json::array_or_empty(json::find(object, {"status", "conditions"}))) {
    if (json::str(c, "type") != "Ready") continue;
    if (json::str(c, "status") == "True") return {};
    return Error(Reason::kServiceUnavailable, "node " + name + " is not Ready: " + json::str(c, "message"));
  }
  return Error(Reason::kServiceUnavailable, "node " + name + " has not reported its status yet");
}

// Fails with what the site reports about its link, unless it is connected to the hub of its settings.
Status check_hub_link(const Options& options) {
  const Json status = TRY(ask_own_server(options, fleet::kLiveStatusPath, Json()));
  const std::string hub = options.text("hub");
  const std::string link = json::str(status, "hub") == hub ? json::str(status, "link") : "";
  if (link == "connected") return {};
  return Error(Reason::kServiceUnavailable,
               "this site has not reached its hub " + hub + ": " + (link.empty() ? "connecting" : link));
}

// When a process began, as the clock of the files has it; 0 if that cannot be told.
double began(pid_t pid) {
  const uint64_t ticks = os::process_start_time(pid);  // since boot
  timespec boot{}, wall{};
  if (ticks == 0 || clock_gettime(CLOCK_BOOTTIME, &boot) != 0 || clock_gettime(CLOCK_REALTIME, &wall) != 0) return 0;
  auto seconds = [](const timespec& t) { return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9; };
  return seconds(wall) - seconds(boot) + static_cast<double>(ticks) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

// Does the process run this executable, with the service's files as they are?
bool is_current(pid_t pid, const std::vector<std::string>& files) {
  struct stat runs {
  }, own{};
  if (::stat(("/proc/" + std::to_string(pid) + "/exe").c_str(), &runs) != 0 || ::stat("/proc/self/exe", &own) != 0)
    return false;
  if (runs.st_dev != own.st_dev || runs.st_ino != own.st_ino) return false;
  for (const std::string& file : files) {
    struct stat st {};
    if (!file.empty() && ::stat(file.c_str(), &st) == 0 &&
        static_cast<double>(st.st_mtim.tv_sec) + static_cast<double>(st.st_mtim.tv_nsec) / 1e9 > began(pid) + 0.02)
      return false;
  }
  return true;
}

int fail(const std::string& message, int code) {
  std::cerr << "skerry ready: " << message << "\n";
  return code;
}

}  // namespace

int run_ready(const Args& args) {
  if (const auto code = handle_usage("ready", args)) return *code;
  auto asked = ask(args);
  Options options(all_options());
  Status loaded = asked ? options.load(asked->args, asked->environment) : Status(asked.error());
  if (!loaded) return fail(loaded.error().message, 2);
  // The process has read these, too.
  const std::string config = options.text("config");
  asked->files.push_back(config);
  if (auto drop_ins = os::list_directory(config + ".d"))
    for (const std::string& name : *drop_ins) asked->files.push_back(config + ".d/" + name);
  asked->files.insert(asked->files.end(), options.files().begin(), options.files().end());
  const Layout layout = layout_of(options);
  SystemClock clock;
  const auto begin = std::chrono::steady_clock::now();
  pid_t first = 0;
  for (;;) {
    const auto waited = std::chrono::steady_clock::now() - begin;
    const bool last = waited >= asked->timeout;
    pid_t pid = running_process(layout);
    // An enrolling process gets its name and role meanwhile, and gives up its lock to execute itself again.
    if (options.given("enroll")) {
      if (pid == 0 && first != 0 && ::kill(first, 0) == 0) pid = first;
      asked->command = enrolled_role(layout, asked->command);
      if (Options now(all_options()); now.load(asked->args, asked->environment)) options = std::move(now);
    }
    // A service manager starts it again and again: the first end is as good as the tenth.
    if (first != 0 && pid != first) return fail("skerry has ended", kNotRunning);
    if (pid == 0) {
      if (last || waited >= kNoProcess) return fail("skerry does not run", kNotRunning);
    } else {
      first = pid;
      if (asked->current)
        return is_current(pid, asked->files)
                   ? 0
                   : fail("the executable or the configuration has changed since skerry started. Restart the service",
                          kNotCurrent);
      Status state = look(options, layout, asked->command, pid, clock);
      if (state && asked->connected && !options.text("hub").empty()) {
        state = check_hub_link(options);
        if (state) {
          std::cout << "site is connected to its hub " << options.text("hub") << "\n";
          return 0;
        }
      }
      if (state) {
        std::cout << (asked->command == "server" && options.flag("disable-agent")
                          ? "the API answers"
                          : "node " + node_name(options) + " is Ready")
                  << "\n";
        return 0;
      }
      if (last) return fail(state.error().message, 1);
    }
    sleep_for(kPause);
  }
}

}  // namespace skerry::app
