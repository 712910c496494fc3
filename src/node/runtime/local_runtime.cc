#include "node/runtime/local_runtime.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <algorithm>
#include <cerrno>
#include <set>

#include "lib/base/checksum.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/file_system.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/netns.h"
#include "lib/os/process.h"
#include "lib/os/sysinfo.h"
#include "node/runtime/archive.h"
#include "node/runtime/embedded_programs.h"
#include "node/runtime/exit_record.h"
#include "node/runtime/local_runtime_impl.h"
#include "node/runtime/measured_runtime.h"
#include "node/runtime/pull.h"
#include "node/runtime/state_json.h"

namespace skerry::runtime {

namespace {

// crun refuses a hybrid layout whose unified part has controllers of its own.
bool needs_mount_fix(const os::Cgroups& cgroups) {
  if (cgroups.layout() != os::Cgroups::Layout::kHybrid) return false;
  auto text = os::read_file("/sys/fs/cgroup/unified/cgroup.controllers", 4096);
  return text && !trim(*text).empty();
}

}  // namespace

std::string root_cgroup(const std::string& instance) { return "skerry-" + instance; }

Result<std::unique_ptr<Runtime>> make_runtime(const RuntimeOptions& given, const Clock& clock) {
  RuntimeOptions options = given;
  if (options.executable.empty()) options.executable = "/proc/self/exe";
  TRY(os::make_dirs(options.data_dir, 0700));
  for (const char* sub : {"/containers", "/sandboxes"}) TRY(os::make_dirs(options.data_dir + sub, 0700));
  for (const char* sub : {"/netns", "/s", "/c", "/crun"}) TRY(os::make_dirs(options.run_dir + sub, 0711));
  const EmbeddedPrograms programs = TRY(install_embedded_programs(options.data_dir, options.run_dir));
  if (options.crun.empty()) options.crun = programs.crun;
  options.shim = programs.shim.empty() ? options.executable : programs.shim;
  options.handlers = with_found_handlers(options.handlers);
  os::Cgroups cgroups = TRY(os::Cgroups::detect(root_cgroup(options.instance)));
  TRY(cgroups.create("kubepods"));
  TRY(cgroups.create("shims"));
  for (const std::string& name : cgroups.missing_controllers()) {
    if (name == "memory") LOG_WARN("runtime", kNoMemoryController);
    else LOG_WARN("runtime", "the kernel offers no " << name << " cgroup controller: such limits are not enforced");
  }
  std::unique_ptr<LocalRuntime> runtime = options.metrics != nullptr
                                              ? std::make_unique<MeasuredRuntime>(options, clock, cgroups)
                                              : std::make_unique<LocalRuntime>(options, clock, cgroups);
  TRY(runtime->start());
  return std::unique_ptr<Runtime>(std::move(runtime));
}

Result<std::unique_ptr<Runtime>> look_at_runtime(const RuntimeOptions& options, const Clock& clock) {
  if (auto known = os::list_directory(options.data_dir + "/sandboxes"); !known)
    return Error(Reason::kNotFound, "no node has run here (" + known.error().message + ")");
  auto runtime = std::make_unique<LocalRuntime>(options, clock, TRY(os::Cgroups::detect(root_cgroup(options.instance))),
                                                /*guest=*/true);
  TRY(runtime->start());
  return std::unique_ptr<Runtime>(std::move(runtime));
}

LocalRuntime::LocalRuntime(RuntimeOptions options, const Clock& clock, os::Cgroups cgroups, bool guest)
    : options_(std::move(options)),
      guest_(guest),
      clock_(clock),
      registries_(options_.registries_file, options_.registries),
      cgroups_(std::move(cgroups)),
      capabilities_(os::own_capabilities()),
      memory_limits_(std::ranges::count(cgroups_.missing_controllers(), "memory") == 0),
      mount_fix_(needs_mount_fix(cgroups_)),
      epoll_(epoll_create1(EPOLL_CLOEXEC)),
      wake_(eventfd(0, EFD_CLOEXEC)) {}

LocalRuntime::~LocalRuntime() { stop_watching(); }

void LocalRuntime::stop_watching() {
  watcher_.request_stop();
  uint64_t one = 1;
  (void)!write(wake_.get(), &one, sizeof one);
  if (watcher_.joinable()) watcher_.join();
}

Status LocalRuntime::start() {
  if (!guest_) (void)registries_.current();  // says now what is wrong with it
  images_ = TRY(ImageStore::open(options_.data_dir + "/images",
                                 guest_ ? ImageStore::Role::kGuest : ImageStore::Role::kCollector));
  if (options_.puller) options_.puller->use_store(*images_);
  std::string boot = os::boot_id();
  // Either directory may be the root of a disk.
  for (const std::string& id : TRY(os::list_directory(options_.data_dir + "/sandboxes")))
    if (id != "lost+found") load_sandbox(id, boot);
  for (const std::string& id : TRY(os::list_directory(options_.data_dir + "/containers")))
    if (id != "lost+found") load_container(id);
  for (auto& [id, sandbox] : sandboxes_)
    if (sandbox.info.state == SandboxState::kReady) adopt(sandbox);
  if (!guest_) sweep();
  // Whoever has not ended now, has no shim that would know of it.
  for (auto& [id, container] : containers_) {
    auto sandbox = sandboxes_.find(container.info.sandbox_id);
    bool alive = sandbox != sandboxes_.end() && sandbox->second.info.state == SandboxState::kReady;
    if (alive || container.info.state == ContainerState::kExited) continue;
    if (sandbox != sandboxes_.end() && !guest_)
      (void)cgroups_.kill_all(container_cgroup(sandbox->second.info.config, id));
    if (!load_exit(container)) {
      ended_locked(container, 255, false, 0, to_ns(clock_.now()));
      container.info.reason = "Unknown";
    }
  }
  if (guest_) return {};
  images_->release({});  // collects what a crash left behind
  epoll_event event{};
  event.events = EPOLLIN;
  epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, wake_.get(), &event);  // key 0
  watcher_ = std::jthread([this](std::stop_token stop) { watch(stop); });
  return {};
}

void LocalRuntime::on_change(ChangeHandler handler) {
  std::lock_guard lock(handler_mutex_);
  handler_ = std::move(handler);
}

void LocalRuntime::notify(const std::string& pod_uid) {
  std::lock_guard lock(handler_mutex_);
  if (handler_) handler_(pod_uid);
}

// What a crash left below the run directory without a record.
void LocalRuntime::sweep() {
  std::set<std::string> known_sandboxes, known_containers, known_namespaces;
  for (const auto& [id, s] : sandboxes_) {
    known_sandboxes.insert(id.substr(0, 16));
    known_namespaces.insert(id);
  }
  for (const auto& [id, c] : containers_) known_containers.insert(id.substr(0, 16));
  auto names = [&](const char* sub) {
    return os::list_directory(options_.run_dir + sub).value_or(std::vector<std::string>());
  };
  for (const std::string& name : names("/s")) {
    if (known_sandboxes.count(name)) continue;
    Sandbox stray;
    stray.info.id = name;
    release_sandbox(stray);
  }
  for (const std::string& name : names("/c")) {
    if (known_containers.count(name)) continue;
    (void)os::unmount_below(options_.run_dir + "/c/" + name);
    (void)os::remove_tree(options_.run_dir + "/c/" + name);
  }
  for (const std::string& name : names("/netns"))
    if (!known_namespaces.count(name)) (void)os::unpin_namespace(options_.run_dir + "/netns/" + name);
}

// ---- adoption ---------------------------------------------------------------------------------------

void LocalRuntime::load_sandbox(const std::string& id, const std::string& boot) {
  auto parsed = read_record(sandbox_data(id) + "/sandbox.json");
  if (!parsed || json::str(*parsed, "id") != id) {
    if (guest_) return;
    LOG_WARN("runtime", "sandbox " << id << " is damaged or incomplete, and is removed");
    (void)os::remove_tree(sandbox_data(id));
    return;
  }
  Sandbox& s = sandboxes_[id];
  s.info.id = id;
  s.info.config = sandbox_config_from_json(json::find(*parsed, "config"));
  if (s.info.config.own_users) user_ranges_[s.info.config.pod_uid] = s.info.config.first_host_id;
  s.info.netns_path = json::str(*parsed, "netns");
  s.info.created_at = from_ns(json::integer(*parsed, "createdNs"));
  for (const Json& ip : json::array_or_empty(json::find(*parsed, "ips")))
    if (ip.is_string()) s.info.ips.push_back(ip.get<std::string>());
  if (!s.info.ips.empty()) s.info.ip = s.info.ips[0];
  s.shim_pid = static_cast<int32_t>(json::integer(*parsed, "shimPid"));
  s.shim_start = static_cast<uint64_t>(json::integer(*parsed, "shimStart"));
  s.boot_id = json::str(*parsed, "boot");
  bool ready = json::boolean(*parsed, "ready") && s.boot_id == boot && s.shim_pid > 0 &&
               os::process_start_time(s.shim_pid) == s.shim_start;
  s.info.state = ready ? SandboxState::kReady : SandboxState::kNotReady;
}

void LocalRuntime::load_container(const std::string& id) {
  auto parsed = read_record(container_data(id) + "/state.json");
  if (!parsed || json::str(*parsed, "id") != id) {
    if (guest_) return;
    LOG_WARN("runtime", "container " << id << " is damaged or incomplete, and is removed");
    (void)os::unmount_below(bundle(id));
    (void)os::remove_tree(container_data(id));
    return;
  }
  Container& c = containers_[id];
  c.info.id = id;
  c.info.sandbox_id = json::str(*parsed, "sandbox");
  c.info.config = container_config_from_json(json::find(*parsed, "config"));
  c.info.image_id = json::str(*parsed, "imageId");
  c.info.created_at = from_ns(json::integer(*parsed, "createdNs"));
  for (const Json& layer : json::array_or_empty(json::find(*parsed, "layers")))
    if (layer.is_string()) c.layers.push_back(layer.get<std::string>());
  // An earlier version named no copies.
  if (!c.layers.empty() && c.layers.back().find('.') == std::string::npos) c.layers = images_->with_copies(c.layers);
  images_->hold(c.layers);
  load_exit(c);
}

bool LocalRuntime::load_exit(Container& c) const {
  auto text = read_exit_record(container_data(c.info.id));
  if (!text) return false;
  size_t end = text->find('\n');
  std::vector<std::string_view> f = split(std::string_view(*text).substr(0, end), ' ');
  if (f.size() < 4) return false;
  const_cast<LocalRuntime*>(this)->ended_locked(c, static_cast<int>(parse_int(f[0]).value_or(255)), f[3] == "1",
                                                parse_int(f[1]).value_or(0), parse_int(f[2]).value_or(0));
  if (f.size() > 4) {  // start_container() failed: reason, then the message
    c.info.reason = f[4];
    if (end != std::string::npos) c.info.message = text->substr(end + 1);
  }
  return true;
}

void LocalRuntime::adopt(Sandbox& s) {
  ShimClient shim(socket_path(s.info.id));
  auto list = shim.request(ShimOp::kList, {}, {}, std::chrono::seconds(5));
  if (!list || (!guest_ && (!open_subscription(s) || !watch_locked(s)))) {  // start() is alone still: no lock
    LOG_WARN("runtime",
             "the shim of pod " << s.info.config.pod_namespace << "/" << s.info.config.pod_name << " does not answer");
    s.info.state = SandboxState::kNotReady;
    return;
  }
  // Ends between the list and the subscription are in the exit files.
  for (size_t at = 0; at + kShimContainerFields <= list->fields.size(); at += kShimContainerFields) {
    ShimContainerState state = parse_shim_container(list->fields, at);
    auto it = containers_.find(state.id);
    // Its record was damaged, and another will be started.
    if (it == containers_.end() && !guest_) (void)cgroups_.kill_all(container_cgroup(s.info.config, state.id));
    if (it == containers_.end() || it->second.info.state == ContainerState::kExited || load_exit(it->second)) continue;
    it->second.info.pid = state.pid;
    it->second.info.started_at = from_ns(state.started_ns);
    if (state.state == "running") it->second.info.state = ContainerState::kRunning;
    if (state.state == "exited")
      ended_locked(it->second, state.exit_code, state.oom, state.started_ns, state.finished_ns);
  }
}

// ---- watching ---------------------------------------------------------------------------------------

Status LocalRuntime::open_subscription(Sandbox& s) {
  ShimClient shim(socket_path(s.info.id));
  auto [connection, answer] = TRY(shim.open(ShimOp::kSubscribe, {}, {}, std::chrono::seconds(5)));
  s.init_pid = answer.fields.empty() ? 0 : static_cast<int32_t>(parse_int(answer.fields[0]).value_or(0));
  s.subscription = std::move(connection);
  return {};
}

Status LocalRuntime::watch_locked(Sandbox& s) {
  s.watch_key = next_watch_++;
  watched_[s.watch_key] = s.info.id;
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = s.watch_key;
  if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, s.subscription.get(), &event) != 0) return errno_error("epoll_ctl", errno);
  return {};
}

void LocalRuntime::unwatch_locked(Sandbox& s) {
  watched_.erase(s.watch_key);
  // Said explicitly: closing is not enough while a child that was just forked still has the description.
  if (s.subscription.get() >= 0) epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, s.subscription.get(), nullptr);
  s.subscription.reset();
}

void LocalRuntime::watch(std::stop_token stop) {
  while (!stop.stop_requested()) {
    epoll_event event;
    int n = epoll_wait(epoll_.get(), &event, 1, -1);
    if (n <= 0 || event.data.u64 == 0) continue;
    std::string id;
    {
      std::lock_guard lock(mutex_);
      auto it = watched_.find(uint64_t{event.data.u64});  // a copy: the field is not aligned
      if (it == watched_.end()) continue;
      id = it->second;
    }
    handle_event(id);
  }
}

void LocalRuntime::handle_event(const std::string& sandbox_id) {
  std::string pod_uid;
  bool lost = false;
  {
    std::lock_guard lock(mutex_);
    auto it = sandboxes_.find(sandbox_id);
    if (it == sandboxes_.end() || !it->second.subscription) return;
    static thread_local std::string buffer(kMaxShimMessage, '\0');
    auto message = receive_shim_message(it->second.subscription.get(), buffer.data(), MSG_DONTWAIT);
    pod_uid = it->second.info.config.pod_uid;
    if (!message) {
      if (errno == EAGAIN && message.error().message != "closed") return;
      unwatch_locked(it->second);
      lost = it->second.info.state == SandboxState::kReady;
      it->second.info.state = SandboxState::kNotReady;
    } else if (message->op == ShimOp::kEvent) {
      ShimContainerState state = parse_shim_container(message->fields, 0);
      auto container = containers_.find(state.id);
      if (container != containers_.end())
        ended_locked(container->second, state.exit_code, state.oom, state.started_ns, state.finished_ns);
    }
  }
  if (lost) shim_lost(sandbox_id);
  notify(pod_uid);
}

// The shim is the parent of all: without it nobody would learn how they end. So they end now.
void LocalRuntime::shim_lost(const std::string& sandbox_id) {
  SandboxConfig config;
  {
    std::lock_guard lock(mutex_);
    auto it = sandboxes_.find(sandbox_id);
    if (it == sandboxes_.end()) return;
    config = it->second.info.config;
  }
  LOG_WARN("runtime", "the shim of pod " << config.pod_namespace << "/" << config.pod_name
                                         << " has died; its containers are killed");
  std::vector<std::string> ids;
  {
    std::lock_guard lock(mutex_);
    for (auto& [id, container] : containers_)
      if (container.info.sandbox_id == sandbox_id && container.info.state != ContainerState::kExited) ids.push_back(id);
  }
  for (const std::string& id : ids) (void)cgroups_.kill_all(container_cgroup(config, id));
  std::lock_guard lock(mutex_);
  for (const std::string& id : ids) {
    auto it = containers_.find(id);
    if (it == containers_.end() || it->second.info.state == ContainerState::kExited) continue;
    if (!load_exit(it->second)) ended_locked(it->second, 137, false, 0, to_ns(clock_.now()));
  }
}

void LocalRuntime::ended_locked(Container& c, int code, bool oom, int64_t started_ns, int64_t finished_ns) {
  if (c.info.state == ContainerState::kExited) return;
  c.info.state = ContainerState::kExited;
  c.info.exit_code = code;
  if (started_ns) c.info.started_at = from_ns(started_ns);
  c.info.finished_at = from_ns(finished_ns);
  c.info.pid = 0;
  c.info.reason = oom ? "OOMKilled" : code == 0 ? "Completed" : "Error";
  changed_.notify_all();
}

// ---- images -----------------------------------------------------------------------------------------

Result<ImageInfo> LocalRuntime::pull_image(const std::string& reference, const std::vector<RegistryAuth>& auths) {
  auto registries = TRY(registries_.current());
  if (options_.puller) return options_.puller->pull(*registries, reference, auths, /*urgent=*/true);
  return runtime::pull_image(*images_, *registries, reference, auths);
}
Result<ImageInfo> LocalRuntime::pull_image_if_allowed(const std::string& reference,
                                                      const std::vector<RegistryAuth>& auths) {
  if (!options_.puller) return pull_image(reference, auths);
  const auto registries = TRY(registries_.current());
  return options_.puller->pull(*registries, reference, auths, /*urgent=*/false);
}
bool LocalRuntime::can_pull_again(const ImageInfo& image) {
  const auto registries = registries_.current();
  return registries && is_in_a_registry(**registries, image);
}
Result<std::optional<ImageInfo>> LocalRuntime::find_image(const std::string& reference) {
  return images_->find(reference);
}
std::vector<ImageInfo> LocalRuntime::list_images() { return images_->list(); }
Status LocalRuntime::remove_image(const std::string& reference) { return images_->remove(reference); }
Result<std::vector<ImageInfo>> LocalRuntime::import_images(const std::string& path) {
  return import_archive(*images_, path);
}

}  // namespace skerry::runtime
