#include "node/replication/process_main.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <cerrno>
#include <ctime>
#include <iostream>
#include <utility>

#include "lib/base/checksum.h"
#include "lib/base/guarded.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sandbox.h"
#include "lib/os/sysinfo.h"
#include "node/replication/control.h"
#include "node/replication/copy_address.h"
#include "node/replication/copy_host.h"
#include "node/replication/file_disk.h"
#include "node/replication/fuse_file.h"
#include "node/replication/tls_links.h"

namespace skerry::replication {
namespace {

// The shorter interval applies while a pod waits for the volume.
constexpr milliseconds kTickInterval{250}, kUrgentTickInterval{20};
constexpr seconds kFileCheckInterval{2};

// A lease must also run out while the host is suspended.
class BootClock final : public Clock {
 public:
  WallTime now() const override { return SystemClock().now(); }
  MonoTime mono() const override {
    timespec time{};
    (void)::clock_gettime(CLOCK_BOOTTIME, &time);
    return MonoTime(seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec));
  }
};

class Wakeup {
 public:
  int fd() const { return event_.get(); }
  void raise() const { (void)::eventfd_write(fd(), 1); }
  void clear() const {
    eventfd_t count = 0;
    (void)::eventfd_read(fd(), &count);
  }

 private:
  os::Fd event_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

struct Listeners {
  uint16_t port = 0;
  os::Fd data{}, heartbeats{};
};

Status listen_at(uint16_t port, Listeners& listeners) {
  listeners.port = port;
  listeners.data = TRY(listen_on_port(port));
  listeners.heartbeats = TRY(listen_on_port(port + 1));
  return {};
}

// It prefers the ports that the record names, because a change of address needs the server.
Status find_ports(const Copy* own, Listeners& listeners) {
  const int64_t previous = own == nullptr ? 0 : CopyAddress::parse(own->address).port;
  if (previous >= kFirstPort && previous < kLastPort && listen_at(static_cast<uint16_t>(previous), listeners))
    return {};
  for (uint16_t port = kFirstPort; port < kLastPort; port += 2)
    if (listen_at(port, listeners)) return {};
  return internal_error("no TCP ports from " + std::to_string(kFirstPort) + " to " + std::to_string(kLastPort) +
                        " are free");
}

// The kernel waits for this process when it writes back the volume's pages to free memory, so the process must not
// itself wait for memory or be killed for it. Each of these needs a capability that the host may withhold.
void protect_from_memory_pressure() {
  (void)os::write_existing("/proc/self/oom_score_adj", "-1000");
  (void)::prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
  // Without CAP_IPC_LOCK this fails, as the executable is larger than the usual limit.
  (void)::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
  (void)::setpriority(PRIO_PROCESS, 0, -10);
}

class CopyProcess {
 public:
  CopyProcess(const std::string& node, FileDisk::Opened copy, Identity identity, Listeners listeners,
              os::Fd control_listener, CopyHost host)
      : node_name_(node),
        identity_(std::move(identity)),
        host_(std::move(host)),
        port_(listeners.port),
        disk_(std::move(copy.disk)),
        data_links_(identity_, machines_, std::move(listeners.data), 0, clock_),
        heartbeat_links_(identity_, machines_, std::move(listeners.heartbeats), 1, clock_),
        heartbeats_(heartbeat_links_, clock_),
        replica_({node, identity_.id(), *disk_, data_links_, heartbeats_, clock_}, std::move(copy.stored)),
        control_listener_(std::move(control_listener)),
        node_(::dup(STDIN_FILENO)) {}

  [[noreturn]] void run();

 private:
  [[noreturn]] void run_heartbeats();
  void kill_attached_pods() { host_.kill_pods(std::vector(*pods_.lock())); }
  void follow_attachment();
  void check_files();
  void leave_missing_image();
  void receive_commands();
  void execute(const Command& command);
  void report();

  const BootClock clock_;
  const std::string node_name_;
  const Identity identity_;
  const CopyHost host_;
  const uint16_t port_;
  const std::unique_ptr<FileDisk> disk_;
  PeerMachines machines_{std::to_string(crc_of(os::running_machine_id()))};
  TlsLinks data_links_, heartbeat_links_;
  Heartbeats heartbeats_;
  Replica replica_;
  Wakeup wake_main_, wake_heartbeats_;
  Guarded<std::vector<std::string>> pods_;

  std::string device_, mounted_device_, device_error_;
  std::unique_ptr<FuseFile> file_;
  const os::Fd control_listener_;
  os::Fd node_;
  const std::string executable_ = executable_identity();
  uint64_t serial_ = 0;
  MonoTime check_files_at_{};
  bool lacks_image_ = false;
  std::optional<ProcessState> reported_;
};

void CopyProcess::run() {
  const Thread heartbeat_thread("heartbeats", [this] { run_heartbeats(); });
  MonoTime tick_due{};
  for (;;) {
    enum { kFile, kNode, kListener, kWakeup };
    pollfd ready[] = {{file_ ? file_->fd_to_poll() : -1, POLLIN, 0},
                      {node_.get(), POLLIN, 0},
                      {control_listener_.get(), POLLIN, 0},
                      {wake_main_.fd(), POLLIN, 0}};
    data_links_.poll(replica_, ready,
                     std::max(milliseconds(0), std::chrono::ceil<milliseconds>(tick_due - clock_.mono())));
    if (ready[kFile].revents != 0 && !file_->serve()) {
      device_error_ = device_ + " was unmounted";
      kill_attached_pods();
      replica_.detach();
    }
    replica_.advance();
    if (file_) file_->answer_waiting();
    follow_attachment();

    if (ready[kListener].revents != 0) {
      node_.reset(::accept4(control_listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      serial_ = 0;
      reported_.reset();
    }
    if (ready[kNode].revents != 0) receive_commands();
    if (ready[kWakeup].revents != 0) wake_main_.clear();
    if ((ready[kNode].revents | ready[kListener].revents | ready[kWakeup].revents) == 0 && clock_.mono() < tick_due)
      continue;
    disk_->set_uses_reserve(replica_.record().count_in_sync() == 1 && replica_.record().is_in_sync(node_name_));
    replica_.tick();
    follow_attachment();
    if (file_) file_->answer_waiting();
    check_files();
    report();
    tick_due = clock_.mono() + (replica_.attachment() == Attachment::kWaiting ? kUrgentTickInterval : kTickInterval);
  }
}

// It kills the pods itself, because the main thread may be waiting for the disk.
void CopyProcess::run_heartbeats() {
  for (;;) {
    pollfd wakeup{wake_heartbeats_.fd(), POLLIN, 0};
    heartbeat_links_.poll(heartbeats_, {&wakeup, 1}, kTickInterval);
    if (wakeup.revents != 0) wake_heartbeats_.clear();
    if (heartbeats_.lease_has_expired()) {
      kill_attached_pods();
      wake_main_.raise();
    }
    heartbeats_.tick();
  }
}

void CopyProcess::follow_attachment() {
  const Attachment attachment = replica_.attachment();
  if (file_ && attachment != Attachment::kServing) {
    // First, so that no program sees an I/O error and acts on it.
    if (attachment == Attachment::kFenced) kill_attached_pods();
    file_.reset();
    host_.unmount(mounted_device_);
  }
  if (file_ || attachment != Attachment::kServing) return;
  auto mounted = host_.mount(device_);
  if (mounted) {
    file_ = std::make_unique<FuseFile>(std::move(*mounted), replica_);
    mounted_device_ = device_;
    return;
  }
  device_error_ = mounted.error().message;
  replica_.detach();
}

// After an exit, the node starts another process, which begins a blank copy if there is none.
void CopyProcess::check_files() {
  if (replica_.has_diverged() && !lacks_image_ && disk_->directory().set_aside()) _exit(0);
  if (clock_.mono() < check_files_at_) return;
  check_files_at_ = clock_.mono() + kFileCheckInterval;
  if (lacks_image_) return leave_missing_image();
  lacks_image_ = !disk_->has_its_image(replica_.size());
  if (lacks_image_) replica_.retire("its data is missing from the node's disk");
  // A failed disk shows in the next write.
  if (!lacks_image_) (void)disk_->restore_metadata(replica_.size(), [this] { return replica_.stored(); });
}

// A deleted image exists only while this process runs, and the other copies may have been deleted as well.
void CopyProcess::leave_missing_image() {
  const Record& record = replica_.record();
  if (!record.is_in_sync(node_name_) || replica_.has_diverged()) {
    (void)disk_->remove_key();
    _exit(0);
  }
  if (node_ && record.count_in_sync() > 1) return;  // The record is about to drop this copy or the others.
  if (!disk_->is_image_deleted() || disk_->restore_image(replica_.stored()) || record.count_in_sync() > 1) _exit(0);
}

void CopyProcess::receive_commands() {
  for (;;) {
    const auto packet = receive_packet(node_.get());
    if (!packet) return node_.reset();
    if (!*packet) return;
    if (const auto command = decode_command(**packet)) execute(*command);
  }
}

void CopyProcess::execute(const Command& command) {
  serial_ = command.serial;
  if (command.exit && replica_.attachment() != Attachment::kServing) _exit(0);
  if (!command.node_ip.empty()) replica_.set_address(CopyAddress{command.node_ip, port_}.text());
  if (command.record) replica_.set_record(*command.record);
  machines_.set_record(replica_.record());
  if (!command.scrub.empty()) replica_.request_scrub(command.scrub);
  if (command.has_periodic_steps) replica_.set_periodic_steps(*command.has_periodic_steps);
  if (command.questioned_writes) replica_.set_questioned_writes(*command.questioned_writes);
  if (command.formatted) replica_.mark_formatted();
  if (command.detach) replica_.detach();
  follow_attachment();  // A file that was fenced must be gone before the volume is attached again.
  if (command.attach) {
    // The data directory has moved. The node starts a process that knows the new one.
    if (!file_ && !host_.can_mount(command.attach->device)) _exit(0);
    device_ = command.attach->device;
    device_error_.clear();
    *pods_.lock() = command.attach->pods;
    replica_.attach(command.attach->size);
  }
  wake_heartbeats_.raise();
}

void CopyProcess::report() {
  if (!node_) return;
  ProcessState state{serial_,
                     executable_,
                     replica_.record(),
                     replica_.proposal(),
                     replica_.attachment(),
                     device_error_.empty() ? replica_.explanation() : device_error_,
                     replica_.size(),
                     replica_.report()};
  // If the node does not read, the next tick tries again.
  if (state != reported_ && send_packet(node_.get(), encode(state))) reported_ = std::move(state);
}

// The broker of a process that has just exited holds the lock a moment longer.
Result<os::Fd> lock_directory(const std::string& directory) {
  constexpr int kAttempts = 100;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    os::Fd lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock) return errno_error("open " + directory, errno);
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
    sleep_for(milliseconds(10));
  }
  return Error(Reason::kConflict, "another process still uses " + directory);
}

Status run_copy_process(const std::string& directory, const std::string& node, const std::string& root_cgroup,
                        const std::string& devices) {
  const Result<os::Fd> lock = lock_directory(directory);
  if (!lock) return lock.error();
  // With the shims, it outlives the service, and `skerry killall` ends it.
  os::Cgroups cgroups = TRY(os::Cgroups::detect(root_cgroup));
  TRY(cgroups.attach("shims", ::getpid()));
  if (::chdir("/") != 0) return errno_error("chdir /", errno);
  FileDisk::Opened copy = TRY(FileDisk::open(directory));
  Identity identity = TRY(Identity::from_key(copy.key));
  Listeners listeners;
  TRY(find_ports(copy.stored.state.record.find(node), listeners));
  Result<os::Fd> control_listener = listen_for_node(directory);
  if (!control_listener) return control_listener.error();
  os::Broker broker;
  copy.disk->directory().delegate_to(broker);
  CopyHost host(broker, devices, cgroups);
  TRY(broker.start({.capabilities = {CAP_SYS_ADMIN, CAP_KILL, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_IPC_LOCK},
                    .lock = lock->get(),
                    .prepare = protect_from_memory_pressure}));
  protect_from_memory_pressure();
  CopyProcess process(node, std::move(copy), std::move(identity), std::move(listeners), std::move(*control_listener),
                      std::move(host));
  TRY(os::enter_sandbox(os::Helper::kVolume));
  process.run();
}

}  // namespace

int process_main(const std::vector<std::string>& arguments) {
  (void)::prctl(PR_SET_NAME, "skerry-volume");
  const Status ended = arguments.size() == 4 ? run_copy_process(arguments[0], arguments[1], arguments[2], arguments[3])
                                             : Error(Reason::kBadRequest, "only Skerry itself runs this command");
  std::cerr << ended.error().message;
  return 1;
}

}  // namespace skerry::replication
