#include "ops/backup/volumes/copier.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/fs.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <list>

#include "kube/api/volume_copy.h"
#include "lib/base/clock.h"
#include "lib/base/disk_info.h"
#include "lib/base/sanitized.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "lib/os/files.h"
#include "lib/os/memory_limit.h"
#include "lib/os/privileges.h"
#include "ops/backup/incremental/transfer.h"
#include "ops/backup/volumes/files.h"
#include "ops/backup/volumes/snapshot.h"

namespace skerry::backup {
namespace {

constexpr uint64_t kLeastCopierMemory = 64 << 20, kMostCopierMemory = 512 << 20;
constexpr int64_t kLookAtDiskEvery = 16 << 20, kSpareForHeads = 16 << 20;
constexpr uint64_t kLeftFreePercent = 6;  // below five the node evicts pods

struct Frozen {
  std::vector<std::string> files;  // each a cgroup.freeze
  std::string note;
  volatile sig_atomic_t thawed = 0;  // The lists change only while this is set.
  std::vector<os::Fd> file_systems{};
  std::string late_message = "the copy took too long, and the pods were thawed: raise --freeze-limit\n";
};
const Frozen* frozen_for_signals = nullptr;  // set before the handler is installed

// Once: afterwards groups and note may be another copier's.
void thaw_pods(const Frozen& frozen) {
  if (frozen.thawed) return;
  for (const os::Fd& root : frozen.file_systems) (void)::ioctl(root.get(), FITHAW, 0);
  for (const std::string& file : frozen.files)
    if (const os::Fd group(::open(file.c_str(), O_WRONLY | O_CLOEXEC)); group) (void)!::write(group.get(), "0", 1);
  ::unlink(frozen.note.c_str());
}

void thaw_and_end(int signal) {
  thaw_pods(*frozen_for_signals);
  const std::string& late = frozen_for_signals->late_message;
  if (signal == SIGALRM) (void)!::write(STDERR_FILENO, late.data(), late.size());
  ::_exit(1);
}

void end_after(milliseconds time) {
  itimerval timer{};
  timer.it_value = {static_cast<time_t>(time.count() / 1000), static_cast<suseconds_t>(time.count() % 1000 * 1000)};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

// A pod that has not begun has no group yet.
Status freeze_pods(const Frozen& frozen) {
  std::vector<std::string> events;
  for (const std::string& file : frozen.files) {
    const std::string group = file.substr(0, file.rfind('/'));
    if (const Status done = os::write_existing(file, "1"); done) events.push_back(group + "/cgroup.events");
    else if (os::exists(group)) return done;
  }
  for (const std::string& file : events)
    while (os::read_file(file).value_or("frozen 1").find("frozen 1") == std::string::npos) sleep_for(milliseconds(1));
  return {};
}

bool is_asked() {
  char byte;
  return ::read(STDIN_FILENO, &byte, 1) == 1;
}

Status await_client() { return is_asked() ? Status() : internal_error("the copy was cancelled"); }

// How long the pods were frozen, in milliseconds.
Result<int64_t> end_freeze(Frozen& frozen, MonoTime began) {
  for (const std::string& file : frozen.files)
    if (!os::read_file(file).value_or("1").starts_with('1'))
      return Error(Reason::kConflict, "a pod has started while its volume was copied: try again");
  thaw_pods(frozen);
  frozen.thawed = 1;
  end_after(milliseconds(0));
  return frozen.files.empty() ? 0 : (SystemClock().mono() - began) / milliseconds(1);
}

Error error_of_claim(const Json& volume, const Error& error) {
  const std::string claim = json::str(volume, "claim");
  Error named = internal_error((claim.empty() ? "" : "claim " + claim + ": ") + error.message);
  auto details = std::make_shared<ErrorDetails>();
  details->name = claim;
  named.details = std::move(details);
  return named;
}

void warn_of_left_out(const Json& volume, int count) {
  if (count > 0)
    std::fprintf(stderr, "claim %s: %d devices or mounts are left out\n", json::str(volume, "claim").c_str(), count);
}

int64_t spare_bytes_of(const Json& volume) {
  return std::min(json::integer(volume, "bytes"), int64_t{1} << 60) + kSpareForHeads;
}

// The sizes of their tars.
Result<std::string> pack_volumes(const Json& order, int spool) {
  const std::string disk = json::str(order, "note");
  std::string sizes;
  int64_t all = 0, looked = -kLookAtDiskEvery;
  const Sink out = [&](std::string_view bytes) -> Status {
    if (all - looked >= kLookAtDiskEvery) {
      looked = all;
      const DiskInfo room = TRY(disk_info(disk));
      if (room.available < room.total / 100 * kLeftFreePercent + kLookAtDiskEvery)
        return Error(Reason::kServiceUnavailable, "the node's disk has too little free space for a copy");
    }
    all += std::ssize(bytes);
    return os::write_all(spool, bytes);
  };
  for (const Json& volume : json::list_of(order, "volumes")) {
    const int64_t before = all;
    const os::Fd root(::open(json::str(volume, "path").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    const auto left_out =
        root ? pack_volume(root.get(), spare_bytes_of(volume), out) : errno_error("open its volume", errno);
    if (!left_out) return error_of_claim(volume, left_out.error());
    warn_of_left_out(volume, *left_out);
    sizes += std::to_string(all - before) + " ";
  }
  return sizes;
}

Status save_volumes(const Json& order, Frozen& frozen) {
  std::string name = frozen.note + ".XXXXXX";
  const os::Fd spool(::mkostemp(name.data(), O_CLOEXEC));
  if (!spool || ::unlink(name.c_str()) != 0) return errno_error("create " + name, errno);
  const MonoTime began = SystemClock().mono();
  end_after(milliseconds(json::integer(order, "freezeMs")));
  TRY(freeze_pods(frozen));
  TRY(os::write_all(STDOUT_FILENO, TRY(pack_volumes(order, spool.get())) + "\n"));
  TRY(await_client());
  const int64_t took = TRY(end_freeze(frozen, began));
  TRY(os::write_all(STDOUT_FILENO, std::to_string(took) + "\n"));
  ::lseek(spool.get(), 0, SEEK_SET);
  for (archive::Portions copy(archive::descriptor_source(spool.get())); is_asked();)
    TRY(os::write_all(STDOUT_FILENO, TRY(copy.take(kCopierPortion))));
  return {};
}

Status prepare_snapshots(const Json& order, std::list<SnapshotWriter>& writers) {
  for (const Json& volume : json::list_of(order, "volumes")) {
    const std::string directory = json::str(volume, "snapshot");
    TRY(os::make_dirs(directory, 0700));
    writers.emplace_back(SnapshotSource{json::str(volume, "path"), json::str(volume, "image")}, directory);
    if (const Status prepared = writers.back().prepare(); !prepared) return error_of_claim(volume, prepared.error());
  }
  return {};
}

// The node keeps further pods from the volumes, and names the control groups of those that have them.
Result<std::vector<std::string>> ask_node_for_pods(const Json& order) {
  const os::Fd answers(::open(json::str(order, "answers").c_str(), O_RDONLY | O_CLOEXEC));
  if (!answers) return errno_error("open the pipe from the node", errno);
  TRY(os::write_existing(json::str(order, "asks"), "\n"));
  std::string line;
  for (const archive::Source more = archive::descriptor_source(answers.get()); !line.ends_with('\n');) {
    const std::string_view piece = TRY(more());
    if (piece.empty()) return internal_error("the node has not answered");
    line += piece;
  }
  const Json answer = TRY(json::parse_json(line));
  if (answer.contains("error")) return internal_error(json::str(answer, "error"));
  return json::strings(json::find(answer, "freeze"));
}

// Leaves the pods frozen, and returns since when they are.
Result<MonoTime> finish_snapshots(const Json& order, std::list<SnapshotWriter>& writers, Frozen& frozen) {
  frozen.files = TRY(ask_node_for_pods(order));
  for (const SnapshotWriter& writer : writers)
    if (const int root = writer.file_system_to_freeze(); root >= 0 && json::integer(order, "freezeMs") > 0)
      frozen.file_systems.emplace_back(::fcntl(root, F_DUPFD_CLOEXEC, 0));  // It must outlive the writer.
  frozen.thawed = 0;
  const MonoTime began = SystemClock().mono();
  end_after(milliseconds(json::integer(order, "freezeMs")));
  TRY(freeze_pods(frozen));
  for (const os::Fd& root : frozen.file_systems)
    if (::ioctl(root.get(), FIFREEZE, 0) != 0) return errno_error("freeze the volume's file system", errno);
  auto writer = writers.begin();
  for (const Json& volume : json::list_of(order, "volumes")) {
    if (const Status finished = writer->finish(); !finished) return error_of_claim(volume, finished.error());
    warn_of_left_out(volume, (writer++)->left_out());
  }
  return began;
}

Status take_snapshot(const Json& order, Frozen& frozen) {
  if (!json::boolean(order, "forBackup"))
    frozen.late_message = "the snapshot took longer than the freezeLimit of its class, and the pods were thawed\n";
  std::list<SnapshotWriter> writers;
  TRY(prepare_snapshots(order, writers));
  const MonoTime began = TRY(finish_snapshots(order, writers, frozen));
  const WallTime taken = SystemClock().now();
  const int64_t took = TRY(end_freeze(frozen, began));
  const std::string directory = json::str(json::list_of(order, "volumes").at(0), "snapshot");
  const os::Fd written(::open(directory.c_str(), O_RDONLY | O_CLOEXEC));
  if (!written || ::syncfs(written.get()) != 0) return errno_error("write the snapshot to the disk", errno);
  if (json::boolean(order, "forBackup"))
    for (const SnapshotWriter& writer : writers) (void)writer.save_progress();
  const Json result = {{"takenNs", taken.time_since_epoch() / std::chrono::nanoseconds(1)}, {"frozenMs", took}};
  return os::write_all(STDOUT_FILENO, json::dump(result));
}

Status send_portions(const Json& volumes, const std::vector<os::Fd>& roots, const ChunkChannel& client) {
  std::string portion;
  const auto send = [&]() -> Status {
    (void)TRY(client.read(1));
    TRY(client.write(std::string_view(portion).substr(0, kCopierPortion)));
    portion.erase(0, kCopierPortion);
    return {};
  };
  const Sink out = [&](std::string_view bytes) {
    return (portion += bytes).size() < kCopierPortion ? Status() : send();
  };
  for (size_t i = 0; i < roots.size(); ++i) (void)TRY(pack_volume(roots[i].get(), spare_bytes_of(volumes[i]), out));
  return portion.empty() ? Status() : send();
}

Status send_changed_chunks(const Json& volumes, const std::vector<os::Fd>& roots, const ChunkChannel& client) {
  ChunkSender sender(client);
  const Sink out = [&](std::string_view bytes) { return sender.add(bytes); };
  for (size_t i = 0; i < roots.size(); ++i) {
    (void)TRY(pack_volume(roots[i].get(), spare_bytes_of(volumes[i]), out));
    TRY(sender.finish());
  }
  return {};
}

// Packs each snapshot twice, first only to count, so that no tar has to be stored.
Status send_snapshots(const Json& order) {
  const Json& volumes = json::list_of(order, "volumes");
  std::vector<os::Fd> roots;
  std::string sizes;
  for (const Json& volume : volumes) {
    roots.push_back(TRY(open_snapshot(json::str(volume, "snapshot"))));
    int64_t size = 0;
    const auto left_out = pack_volume(roots.back().get(), spare_bytes_of(volume), [&](std::string_view bytes) {
      size += std::ssize(bytes);
      return Status();
    });
    if (!left_out) return error_of_claim(volume, left_out.error());
    warn_of_left_out(volume, *left_out);
    sizes += std::to_string(size) + " ";
  }
  TRY(os::write_all(STDOUT_FILENO, sizes + "\n"));
  char first = 0;
  if (::read(STDIN_FILENO, &first, 1) != 1) return internal_error("the copy was cancelled");
  archive::Portions input(
      archive::one_after_another({archive::text_source({first}), archive::descriptor_source(STDIN_FILENO)}));
  const ChunkChannel client{.write = [](std::string_view bytes) { return os::write_all(STDOUT_FILENO, bytes); },
                            .read = [&](size_t bytes) -> Result<std::string> {
                              std::string taken = TRY(input.take(bytes));
                              if (taken.size() < bytes) return internal_error("the copy was cancelled");
                              return taken;
                            }};
  return first == kAskForOffer[0] ? send_changed_chunks(volumes, roots, client) : send_portions(volumes, roots, client);
}

Status save_snapshots(const Json& order, Frozen& frozen) {
  {
    std::list<SnapshotWriter> writers;
    TRY(prepare_snapshots(order, writers));
    TRY(os::write_all(STDOUT_FILENO, std::string(kOffersChunks) + "\n"));
    TRY(await_client());
    const MonoTime began = TRY(finish_snapshots(order, writers, frozen));
    TRY(os::write_all(STDOUT_FILENO, "\n"));
    TRY(await_client());
    const int64_t took = TRY(end_freeze(frozen, began));
    TRY(os::write_all(STDOUT_FILENO, std::to_string(took) + "\n"));
  }
  frozen.file_systems.clear();
  TRY(await_client());
  return send_snapshots(order);
}

// After chroot() the archive decides what is at every path. Where the kernel has seccomp, nothing new can be executed.
void take_no_more_code() {
  const scmp_filter_ctx filter = ::seccomp_init(SCMP_ACT_ALLOW);
  if (filter == nullptr) return;
  const scmp_arg_cmp executable{2, SCMP_CMP_MASKED_EQ, PROT_EXEC, PROT_EXEC};
  for (const int call : {SCMP_SYS(mmap), SCMP_SYS(mmap2), SCMP_SYS(mprotect)})
    (void)::seccomp_rule_add_array(filter, SCMP_ACT_ERRNO(EPERM), call, 1, &executable);
  for (const int call : {SCMP_SYS(execve), SCMP_SYS(execveat), SCMP_SYS(socket)})
    (void)::seccomp_rule_add_array(filter, SCMP_ACT_ERRNO(EPERM), call, 0, nullptr);
  (void)::seccomp_load(filter);
  ::seccomp_release(filter);
}

Status restore_volume(const Json& order) {
  const Json& volume = json::list_of(order, "volumes").at(0);
  take_no_more_code();
  if (::chroot(json::str(volume, "path").c_str()) != 0 || ::chdir("/") != 0) return errno_error("chroot", errno);
  TRY(os::keep_capabilities({CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_FSETID, CAP_SETFCAP}));
  const os::Fd root(::open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (json::boolean(order, "clears"))
    for (const std::string& name : TRY(os::list_directory("/"))) TRY(os::remove_tree("./" + name));
  const UnpackRules rules{json::integer(volume, "bytes"), json::boolean(order, "asRoot")};
  if (const int lessened = TRY(unpack_volume(archive::descriptor_source(STDIN_FILENO), root.get(), rules)))
    std::fprintf(stderr,
                 "claim %s: %d files have lost set-id bits or attributes that no pod of this namespace could set\n",
                 json::str(volume, "claim").c_str(), lessened);
  if (::syncfs(root.get()) != 0) return errno_error("write to the disk", errno);
  return os::write_all(STDOUT_FILENO, "\n");
}

Status run_task(const Json& order, Frozen& frozen) {
  const std::string task = json::str(order, "task");
  if (task == api::volume_copy::kSave) return save_volumes(order, frozen);
  if (task == api::volume_copy::kSaveSnapshots) return save_snapshots(order, frozen);
  if (task == api::volume_copy::kTakeSnapshot) {
    Status taken = take_snapshot(order, frozen);
    // If a volume is the cause, the output is the name of its claim.
    if (!taken && taken.error().details) (void)os::write_all(STDOUT_FILENO, taken.error().details->name);
    return taken;
  }
  if (task == api::volume_copy::kFill)
    return fill_from_snapshot(json::str(order, "snapshot"), json::str(order, "path"));
  return restore_volume(order);
}

}  // namespace

int run_copier(const std::string& text) {
  const Json order = json::parse_json(text).value_or(Json());
  static Frozen frozen{json::strings(json::find(order, "freeze")), json::str(order, "note")};
  frozen.thawed = json::str(order, "task") != api::volume_copy::kSave;
  frozen_for_signals = &frozen;
  for (const int signal : {SIGALRM, SIGTERM, SIGINT, SIGHUP, SIGABRT}) std::signal(signal, thaw_and_end);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  const auto most = static_cast<rlim_t>(std::clamp(os::memory_limit() / 4, kLeastCopierMemory, kMostCopierMemory));
  if (const rlimit memory{most, most}; !kSanitized) ::setrlimit(RLIMIT_DATA, &memory);
  (void)os::write_existing("/proc/self/oom_score_adj", "1000");
  const Status done = run_task(order, frozen);
  thaw_pods(frozen);
  frozen.thawed = 1;
  if (!done) std::fprintf(stderr, "%s\n", done.error().message.c_str());
  ::_exit(done ? 0 : 1);  // what runs at exit, such as a sanitizer's search for leaks, finds no /proc after chroot()
}

}  // namespace skerry::backup
