#include "node/volumes/copies.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <csignal>

#include "kube/api/local_path.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "node/common/qos.h"
#include "node/volumes/data_marks.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

namespace volume_copy = api::volume_copy;

constexpr size_t kMostCopies = 8;
constexpr seconds kCopierGrace{2}, kToEndStarts{30}, kToFreeze{2};
constexpr milliseconds kLookAtStarts{10};

Result<std::pair<os::Fd, os::Fd>> copier_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return errno_error("pipe", errno);
  return std::pair(os::Fd(ends[0]), os::Fd(ends[1]));
}

}  // namespace

// Has its namespace's turn for as long as it lives.
class VolumeCopies::Copy final : public runtime::Session {
 public:
  Copy(VolumeCopies& all, std::string ns) : all_(all), ns_(std::move(ns)) {}
  ~Copy() override {
    all_.thaw(ns_);
    all_.holds_.lock()->erase(ns_);
    all_.volumes_.try_again();
  }

  Status start(const Json& order) {
    auto in = TRY(copier_pipe()), out = TRY(copier_pipe()), err = TRY(copier_pipe());
    os::SpawnOptions copier;
    copier.program = "/proc/self/exe";
    copier.argv = {"skerry", volume_copy::kCopier, json::dump(order)};
    copier.stdin_fd = in.first.get(), copier.stdout_fd = out.second.get(), copier.stderr_fd = err.second.get();
    limit_ = milliseconds(json::integer(order, "freezeMs"));
    pid_ = TRY(os::spawn(copier));
    in_ = std::move(in.second), out_ = std::move(out.first), err_ = std::move(err.first);
    if (auto opened = os::open_pidfd(pid_)) {
      process_ = std::move(*opened);
      return {};
    }
    ::kill(pid_, SIGKILL);
    (void)os::wait_for(pid_);
    return internal_error("cannot open a file descriptor for the copy process");
  }

  // `finish` runs if the copier succeeds, before the client learns of that.
  void on_success(std::function<Status()> finish) { finish_ = std::move(finish); }

  int stdin_fd() override { return in_.get(); }
  int stdout_fd() override { return out_.get(); }
  int stderr_fd() override { return err_.get(); }
  void close_stdin() override { in_.reset(); }
  void resize(uint16_t, uint16_t) override {}
  void cancel() override {
    ::syscall(SYS_pidfd_send_signal, process_.get(), SIGKILL, nullptr, 0);
    all_.thaw(ns_);  // it may be waiting for a disk
  }
  Result<int> wait() override {
    if (limit_.count() > 0 && !os::wait_pidfd(process_.get(), limit_ + kCopierGrace) &&
        os::exists(all_.directory_ + "/" + ns_))
      cancel();
    const Result<int> code = os::wait_for(pid_);
    all_.thaw(ns_);
    if (code && *code == 0 && finish_) TRY(finish_());
    return code;
  }

 private:
  VolumeCopies& all_;
  const std::string ns_;
  milliseconds limit_{0};
  std::function<Status()> finish_;
  pid_t pid_ = 0;
  os::Fd process_, in_, out_, err_;
};

VolumeCopies::VolumeCopies(std::string directory, DrivenVolumes& volumes)
    : directory_(std::move(directory)), volumes_(volumes) {
  for (const std::string& ns : os::list_directory(directory_).value_or(std::vector<std::string>())) thaw(ns);
}

void VolumeCopies::thaw(const std::string& ns, bool as_planned) const {
  const std::string note = directory_ + "/" + ns, files = os::read_file(note).value_or("");
  for (const std::string_view file : split(files, '\n'))
    if (file.ends_with("/cgroup.freeze") && os::write_existing(std::string(file), "0") && !as_planned)
      LOG_WARN("agent", "a backup of namespace " << ns << " was interrupted; thawed " << file);
  (void)os::remove_file(note);
}

bool VolumeCopies::holds(const std::string& id) const {
  auto holds = holds_.lock();
  struct stat st;
  return std::ranges::any_of(*holds, [&](auto& hold) {
    return hold.second.held.contains(id) && ::fstat(hold.second.note.get(), &st) == 0 && st.st_nlink > 0;
  });
}

// Each says first what it wants, and then looks what the other does.
std::shared_ptr<void> VolumeCopies::keep_thawed(const std::string& pod_uid) {
  kept_thawed_.lock()->insert(pod_uid);
  const std::shared_ptr<void> kept(this, [this, pod_uid](void*) { kept_thawed_.lock()->erase(pod_uid); });
  return holds(pod_uid) ? nullptr : kept;
}

Status VolumeCopies::await_starts(const std::set<std::string>& pod_uids) {
  milliseconds waited{0};
  for (const std::string& uid : pod_uids)
    for (; kept_thawed_.lock()->contains(uid); waited += kLookAtStarts) {
      if (waited > kToEndStarts) return Error(Reason::kConflict, "a pod that has these volumes is starting: try again");
      sleep_for(kLookAtStarts);
    }
  return {};
}

Status VolumeCopies::take_turn(const std::string& ns, std::set<std::string> held) {
  TRY(os::make_dirs(directory_, 0700));
  auto holds = holds_.lock();
  if (holds->contains(ns) || holds->size() >= kMostCopies)
    return Error(Reason::kConflict, "other volumes are being copied on this node: try again when that is done");
  os::Fd note(::open((directory_ + "/" + ns).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600));
  if (!note) return errno_error("create a state file in " + directory_, errno);
  holds->emplace(ns, Hold{std::move(note), std::move(held)});
  return {};
}

// As ops/backup/volumes/copier.h takes it. `volumes`: their ids.
Result<Json> VolumeCopies::order_for(const Json& holder, const std::vector<std::string>& command,
                                     std::set<std::string>& volumes) const {
  const bool saves = command[0] == volume_copy::kSave;
  const int64_t limit = saves ? parse_int(command.back()).value_or(-1) : 0;
  if (command.size() != 2 || (!saves && command[0] != volume_copy::kRestore) || limit < 0 ||
      limit > volume_copy::kLongestFreezeMs)
    return Error(Reason::kBadRequest, "this helper pod and the `skerry backup` command are of different versions");
  const std::string uid = json::str(holder, {"metadata", "uid"});
  const std::vector<VolumeUse> uses = volumes_.uses("local");
  Json order;
  order["saves"] = saves;
  order["freezeMs"] = limit;
  order["note"] = directory_ + "/" + json::str(holder, {"metadata", "namespace"});
  // Admission has seen that. Only root could make set-id programs of other users, or give files capabilities.
  const Json& container = *holding_container(holder);
  order["asRoot"] = json::integer(container, {"securityContext", "runAsUser"}, -1) == 0 &&
                    json::find(container, {"securityContext", "capabilities", "drop"}).empty() &&
                    json::boolean(holder, {"spec", "hostUsers"}, true);
  for (const Json& volume : json::list_of(json::find(holder, "spec"), "volumes")) {
    const std::string name = json::str(volume, "name");
    if (!volume.contains("persistentVolumeClaim") || (!saves && name != command[1])) continue;
    const auto use = std::ranges::find_if(uses, [&](auto& u) { return u.pod_uid == uid && u.name == name; });
    if (use == uses.end() || api::local_path::node_of(use->volume).empty() || (!saves && use->read_only))
      return Error(Reason::kBadRequest, "volume " + name + " is not a local-path volume, or is not writable");
    Json& one = order["volumes"].emplace_back();
    one["path"] = TRY(volumes_.path_of(uid, name));
    one["claim"] = json::str(use->claim, {"metadata", "name"});
    one["bytes"] = capacity_of(*use).value();
    // Each would be copied to the node's disk, which no quota counts.
    if (!volumes.insert(volume_id(*use)).second) return Error(Reason::kBadRequest, "this pod has a claim twice");
  }
  if (volumes.empty()) return Error(Reason::kBadRequest, "this pod has no such volume");
  return order;
}

// Marks the volume as half restored until the copier succeeds. Files are deleted only if an unfinished restore wrote
// them, or if the holder asks for that.
Status VolumeCopies::begin_restore(const Json& holder, const std::string& volume, Json& order, Copy& copy) const {
  const std::string uid = json::str(holder, {"metadata", "uid"});
  const std::vector<VolumeUse> uses = volumes_.uses("local");
  const auto use = std::ranges::find_if(uses, [&](auto& u) { return u.pod_uid == uid && u.name == volume; });
  if (use == uses.end()) return Error(Reason::kBadRequest, "this pod has no such volume");
  const std::string path = clean_path(json::str(use->source, "path"));
  const std::string directory = TRY(volumes_.path_of(uid, volume));
  const std::string unfinished = json::str(holder, {"metadata", "annotations", api::volume_data::kRestoring});
  const bool resumes = std::ranges::count(split(unfinished, ','), json::str(use->claim, {"metadata", "name"})) > 0;
  const RestoreStage stage = restore_stage(path);
  const bool replaces = json::find(holder, {"metadata", "annotations"}).contains(api::volume_copy::kReplacesFiles);
  const bool clears = stage == RestoreStage::kFilling || ((stage == RestoreStage::kFilled || replaces) && resumes);
  const os::Fd root = TRY(open_volume_root(directory));
  if (!clears && !TRY(is_empty_volume(root.get())))
    return Error(Reason::kConflict, std::string(api::volume_data::kNotEmpty) + ", and nothing is overwritten");
  TRY(set_restore_stage(path, RestoreStage::kFilling));
  order["clears"] = clears;
  copy.on_success([this, uid, path, directory]() -> Status {
    const os::Fd filled = TRY(open_volume_root(directory));
    TRY(mark_restored(filled.get(), DataMark::kAccepted));
    TRY(set_restore_stage(path, RestoreStage::kFilled));
    volumes_.try_again(uid);
    return {};
  });
  return {};
}

Result<std::shared_ptr<void>> VolumeCopies::freeze(const std::string& ns, const std::set<std::string>& volumes,
                                                   const std::vector<Json>& pods, runtime::Runtime& runtime) {
  TRY(take_turn(ns, volumes));
  std::shared_ptr<void> turn(new Copy(*this, ns), [this, ns](Copy* copy) {
    thaw(ns, true);
    delete copy;
  });
  std::set<std::string> writers;
  for (const VolumeUse& use : volumes_.uses("local"))
    if (volumes.contains(volume_id(use)) && !use.read_only) writers.insert(use.pod_uid);
  std::vector<std::string> files;
  for (const Json& pod : pods) {
    const std::string uid = json::str(pod, {"metadata", "uid"});
    if (!writers.contains(uid) || holding_container(pod)) continue;
    files.push_back(runtime.freezer_of(cgroup_parent(pod)));
    if (files.back().empty())
      return Error(Reason::kNotImplemented, "pods keep writing, and cannot be frozen without cgroup v2");
    auto holds = holds_.lock();
    holds->at(ns).held.insert(uid);
    TRY(os::write_all(holds->at(ns).note.get(), files.back() + "\n"));
  }
  TRY(await_starts(writers));
  for (const std::string& file : files) (void)os::write_existing(file, "1");  // one that has not begun has no group
  milliseconds waited{0};
  for (const std::string& file : files)
    while (os::read_file(file.substr(0, file.rfind('.')) + ".events").value_or("frozen 1").find("frozen 1") ==
           std::string::npos) {
      if (++waited > kToFreeze) return Error(Reason::kTimeout, "cannot freeze a pod that uses the volume");
      sleep_for(milliseconds(1));
    }
  return turn;
}

Result<std::unique_ptr<runtime::Session>> VolumeCopies::open(const Json& holder,
                                                             const std::vector<std::string>& command,
                                                             const std::function<std::vector<Json>()>& pods,
                                                             runtime::Runtime& runtime) {
  const std::string ns = json::str(holder, {"metadata", "namespace"});
  std::set<std::string> volumes;
  Json order = TRY(order_for(holder, command, volumes));
  TRY(take_turn(ns, volumes));
  auto copy = std::make_unique<Copy>(*this, ns);
  // From here on no further pod gets these volumes.
  std::set<std::string> users;
  for (const VolumeUse& use : volumes_.uses("local")) {
    const auto path = volumes_.path_of(use.pod_uid, use.name);
    const bool waits_for_data = !path && path.error().is(Reason::kGone);
    if (volumes.contains(volume_id(use)) && !waits_for_data) users.insert(use.pod_uid);
  }
  for (const Json& pod : pods()) {
    const std::string uid = json::str(pod, {"metadata", "uid"}), name = json::str(pod, {"metadata", "name"});
    if (!users.contains(uid) || holding_container(pod)) continue;
    if (!json::boolean(order, "saves")) return Error(Reason::kConflict, "pod " + name + " already uses the volume");
    if (json::integer(order, "freezeMs") == 0) continue;
    const std::string file = runtime.freezer_of(cgroup_parent(pod));
    if (file.empty())
      return Error(Reason::kNotImplemented,
                   "pods cannot be frozen on a node without cgroup v2: stop " + name + ", or use --freeze=false");
    order["freeze"].push_back(file);
    auto holds = holds_.lock();
    holds->at(ns).held.insert(uid);
    TRY(os::write_all(holds->at(ns).note.get(), file + "\n"));
  }
  if (order.contains("freeze")) TRY(await_starts(users));
  if (!json::boolean(order, "saves")) TRY(begin_restore(holder, command[1], order, *copy));
  TRY(copy->start(order));
  return std::unique_ptr<runtime::Session>(std::move(copy));
}

}  // namespace skerry::agent
