#include "node/plugins/grpc/plugin_registry.h"

#include <sys/inotify.h>
#include <sys/stat.h>

#include "lib/base/log.h"
#include "lib/os/files.h"
#include "node/plugins/grpc/client.h"
#include "node/plugins/grpc/registration.h"
#include "node/plugins/grpc/socket.h"

namespace skerry::grpc {
namespace {

constexpr size_t kMostSockets = 256;
constexpr int kDeepestSocket = 3;
constexpr seconds kGreetingTime(5);
// A socket is there a moment before somebody listens, and stays over a reboot: the first failures are everyday.
constexpr int kFailureToTell = 8;

}  // namespace

Result<std::unique_ptr<PluginRegistry>> PluginRegistry::watch(std::string directory, Handlers handlers,
                                                              const Clock& clock) {
  os::Fd inotify(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!inotify) return errno_error("watching " + directory, errno);
  return std::unique_ptr<PluginRegistry>(
      new PluginRegistry(std::move(directory), std::move(handlers), clock, std::move(inotify)));
}

PluginRegistry::PluginRegistry(std::string directory, Handlers handlers, const Clock& clock, os::Fd inotify)
    : directory_(std::move(directory)),
      handlers_(std::move(handlers)),
      clock_(clock),
      inotify_(std::move(inotify)),
      thread_("plugins", [this] { run(); }) {}

void PluginRegistry::run() {
  while (!cancel_.cancelled()) {
    (void)os::make_dirs(directory_, 0750);  // somebody may have removed it; a failure is told below
    Sockets found;
    find_sockets(directory_, 1, found);
    const MonoTime due = follow(found);
    pollfd awaited[] = {{inotify_.get(), POLLIN, 0}, {cancel_.fd(), POLLIN, 0}};
    ::poll(awaited, std::size(awaited), timeout_until(due, clock_.mono()));
    char events[4096];
    while (::read(inotify_.get(), events, sizeof events) > 0) continue;
  }
}

void PluginRegistry::find_sockets(const std::string& directory, int depth, Sockets& found) const {
  if (::inotify_add_watch(inotify_.get(), directory.c_str(), IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF) < 0)
    LOG_WARN("plugins", errno_error("watching " + directory, errno).message);
  for (const std::string& name : os::list_directory(directory).value_or(std::vector<std::string>())) {
    const std::string path = directory + "/" + name;
    struct stat st {};
    if (name.starts_with('.') || ::lstat(path.c_str(), &st) != 0) continue;
    if (S_ISDIR(st.st_mode) && depth < kDeepestSocket) find_sockets(path, depth + 1, found);
    if (S_ISSOCK(st.st_mode) && found.size() < kMostSockets)
      found[path] = std::to_string(st.st_ino) + " " + std::to_string(st.st_mtim.tv_sec) + "." +
                    std::to_string(st.st_mtim.tv_nsec);
  }
}

MonoTime PluginRegistry::follow(const Sockets& found) {
  for (auto it = entries_.begin(); it != entries_.end();) {
    const auto& [path, entry] = *it;
    const bool stays = found.contains(path) && found.at(path) == entry.identity;
    if (!stays && entry.added) handlers_.at(entry.added->type).remove(*entry.added);
    it = stays ? std::next(it) : entries_.erase(it);
  }
  MonoTime next = MonoTime::max();
  for (auto& [path, identity] : found) {
    Entry& entry = entries_.try_emplace(path, Entry{identity}).first->second;
    if (!entry.added && entry.due <= clock_.mono()) {
      if (auto plugin = greet(path)) {
        LOG_INFO("plugins", plugin->type << " " << plugin->name << " has registered");
        entry.added = std::move(*plugin);
      } else {
        entry.due = clock_.mono() + entry.retry.next();
        if (entry.retry.failures() == kFailureToTell) LOG_WARN("plugins", path << ": " << plugin.error().message);
      }
    }
    if (!entry.added) next = std::min(next, entry.due);
  }
  return next;
}

Result<Plugin> PluginRegistry::greet(const std::string& socket) {
  const Json info = TRY(call(socket, kGetInfo, {}, kGreetingTime, &cancel_));
  Plugin plugin{json::str(info, "type"), json::str(info, "name"), json::str(info, "endpoint"),
                json::strings(json::find(info, "supported_versions")), socket};
  if (plugin.endpoint.empty()) plugin.endpoint = socket;
  const auto handler = handlers_.find(plugin.type);
  const Status added = handler == handlers_.end()
                           ? internal_error("no handler registered for plugin type: " + plugin.type)
                           : handler->second.add(plugin);
  Json status = {{"plugin_registered", added.has_value()}};
  if (!added) status["error"] = "RegisterPlugin error -- " + added.error().message;
  const auto told = call(socket, kNotifyRegistrationStatus, status, kGreetingTime, &cancel_);
  TRY(added);
  if (told) return plugin;
  handler->second.remove(plugin);
  return told.error();
}

}  // namespace skerry::grpc
