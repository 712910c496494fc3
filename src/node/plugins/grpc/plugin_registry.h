// PluginRegistry: finds the plugins that announce themselves by a socket in one directory, as kubelet's do.
//
// Each socket there is asked what it is (GetInfo), the handler of that type takes it or not, and it is told so
// (NotifyRegistrationStatus). What fails is tried again for as long as the socket is there.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "node/plugins/grpc/cancel.h"

namespace skerry::grpc {

struct Plugin {
  std::string type;      // "CSIPlugin", "DevicePlugin", "DRAPlugin"
  std::string name;      // as it says: unchecked
  std::string endpoint;  // the socket of its service
  std::vector<std::string> versions;
  std::string socket;  // the one it was found by; during an upgrade two may have one name
};

// Both are called on the registry's thread, which they may keep for a call to the plugin.
struct PluginHandler {
  std::function<Status(const Plugin&)> add;   // the plugin is told of an Error
  std::function<void(const Plugin&)> remove;  // of one that was added: its socket has gone or is another
};

class PluginRegistry {
 public:
  using Handlers = std::map<std::string, PluginHandler>;  // by type
  static Result<std::unique_ptr<PluginRegistry>> watch(std::string directory, Handlers handlers, const Clock& clock);
  ~PluginRegistry() { cancel_.cancel(); }  // waits for a handler that runs; removes no plugin

 private:
  using Sockets = std::map<std::string, std::string>;  // by path: what tells it from an earlier one there
  struct Entry {
    std::string identity;
    std::optional<Plugin> added{};
    Backoff retry{milliseconds(50), seconds(120)};
    MonoTime due{};
  };
  PluginRegistry(std::string directory, Handlers handlers, const Clock& clock, os::Fd inotify);
  void run();
  void find_sockets(const std::string& directory, int depth, Sockets& found) const;
  MonoTime follow(const Sockets& found);  // when something has to be tried again
  Result<Plugin> greet(const std::string& socket);

  const std::string directory_;
  const Handlers handlers_;
  const Clock& clock_;
  const os::Fd inotify_;
  std::map<std::string, Entry> entries_;  // by path; the thread's
  Cancel cancel_;
  Thread thread_;
};

}  // namespace skerry::grpc
