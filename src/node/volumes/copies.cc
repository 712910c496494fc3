#include "node/volumes/copies.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>

#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_snapshot.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "node/common/qos.h"
#include "node/volumes/copier_process.h"
#include "node/volumes/data_marks.h"
#include "node/volumes/filling.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

namespace volume_copy = api::volume_copy;

constexpr size_t kMostCopies = 8;
constexpr seconds kCopierGrace{2}, kToEndStarts{30}, kToFreeze{2};
constexpr milliseconds kLookAtStarts{10}, kLookAtCopier{100};
// In a note, it follows the mount point of a file system that may be frozen.
constexpr std::string_view kFrozenMount = "/filesystem.freeze";

Error node_is_copying() {
  return Error(Reason::kConflict, "other volumes are being copied on this node: try again when that is done");
}

void thaw_file_system(const std::string& mount_point) {
  const os::Fd root(::open(mount_point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (root && os::is_mount_point(mount_point)) (void)::ioctl(root.get(), FITHAW, 0);
}

}  // namespace

// A copy that makes snapshots has its namespace's turn only while pods are frozen. Any other has it for its whole life.
class VolumeCopies::Copy final : public runtime::Session {
 public:
  struct Snapshots {
    std::set<std::string> volumes;
    std::function<std::vector<Json>()> pods;
    runtime::Runtime* runtime = nullptr;
    std::function<Status()> goes_on{};
    std::string scratch{};  // Of a backup, whose namespace is in backed_up_. It is removed at the end.
  };

  Copy(VolumeCopies& all, std::string ns) : all_(all), ns_(std::move(ns)), has_turn_(true) {}
  Copy(VolumeCopies& all, std::string ns, Snapshots snapshots)
      : all_(all), ns_(std::move(ns)), snapshots_(std::move(snapshots)) {}
  ~Copy() override {
    end_turn();
    if (!snapshots_.scratch.empty()) all_.backed_up_.lock()->erase(ns_);
  }

  Status start(const Json& order) {
    order_ = order;
    return copier_.start(order);
  }

  // `finish` runs if the copier succeeds, before the client learns of that.
  void on_success(std::function<Status()> finish) { finish_ = std::move(finish); }

  // Runs the copier to its end. If a volume makes it fail, the error's details name the claim.
  Result<Json> take_snapshots(const Json& volumes, milliseconds limit, bool is_for_backup) {
    const Json order = {{"task", volume_copy::kTakeSnapshot},
                        {"freezeMs", limit.count()},
                        {"forBackup", is_for_backup},
                        {"note", all_.directory_ + "/" + ns_},
                        {"volumes", volumes}};
    TRY(start(order));
    const int code = TRY(wait());
    const std::string output = TRY(copier_.result(0));
    if (code == 0) return json::parse_json(output);
    auto details = std::make_shared<ErrorDetails>();
    details->name = output;
    Error error = copier_.result(code).error();
    error.details = std::move(details);
    return error;
  }

  int stdin_fd() override { return copier_.in.get(); }
  int stdout_fd() override { return copier_.out.get(); }
  int stderr_fd() override { return copier_.err.get(); }
  void close_stdin() override { copier_.in.reset(); }
  void resize(uint16_t, uint16_t) override {}
  void cancel() override {
    copier_.kill();
    if (has_turn_) all_.thaw(ns_);  // it may be waiting for a disk
  }
  Result<int> wait() override {
    const Status asked = snapshots_.runtime ? await_question() : Status();
    if (!asked) cancel();
    if (has_turn_) await_thaw();
    const Result<int> code = copier_.wait();
    if (has_turn_) all_.thaw(ns_);
    if (!snapshots_.scratch.empty()) (void)os::remove_tree(snapshots_.scratch);
    TRY(asked);
    if (code && *code == 0 && finish_) TRY(finish_());
    return code;
  }

 private:
  milliseconds freeze_limit() const { return milliseconds(json::integer(order_, "freezeMs")); }
  Status goes_on() const { return snapshots_.goes_on ? snapshots_.goes_on() : Status(); }

  void end_turn() {
    if (!has_turn_.exchange(false)) return;
    all_.thaw(ns_);
    all_.holds_.lock()->erase(ns_);
    all_.volumes_.try_again();
  }

  // Until the copier has been told which pods to freeze, or has ended.
  Status await_question() {
    while (!copier_.asks_within(kLookAtCopier)) {
      if (copier_.ends_within(milliseconds(0))) return {};
      TRY(goes_on());
    }
    const auto files = hold();
    return copier_.answer(files ? Json{{"freeze", *files}} : Json{{"error", files.error().message}});
  }

  Result<std::vector<std::string>> hold() {
    Status turn = all_.take_turn(ns_, snapshots_.volumes);
    for (milliseconds waited{0}; !turn && turn.error().is(Reason::kConflict) && waited < kToEndStarts;
         waited += kLookAtCopier) {
      if (copier_.ends_within(kLookAtCopier)) break;
      TRY(goes_on());
      turn = all_.take_turn(ns_, snapshots_.volumes);
    }
    TRY(turn);
    has_turn_ = true;
    TRY(goes_on());
    if (freeze_limit().count() == 0) return std::vector<std::string>();
    for (const Json& volume : json::list_of(order_, "volumes"))
      if (!json::str(volume, "image").empty() && !json::str(volume, "path").empty())
        TRY(os::write_all(all_.holds_.lock()->at(ns_).note.get(),
                          json::str(volume, "mount", json::str(volume, "path")).append(kFrozenMount) + "\n"));
    return all_.hold_pods(ns_, all_.users_of(snapshots_.volumes), snapshots_.pods(), *snapshots_.runtime);
  }

  // The copier removes the note when it has thawed the pods.
  void await_thaw() {
    const SystemClock clock;
    const MonoTime end = clock.mono() + freeze_limit() + kCopierGrace;
    while (os::exists(all_.directory_ + "/" + ns_) && !copier_.ends_within(kLookAtCopier))
      if (freeze_limit().count() > 0 && clock.mono() > end) cancel();
    if (snapshots_.runtime) end_turn();
  }

  VolumeCopies& all_;
  const std::string ns_;
  const Snapshots snapshots_{};
  std::atomic<bool> has_turn_{false};
  Json order_;
  std::function<Status()> finish_;
  CopierProcess copier_;
};

VolumeCopies::VolumeCopies(std::string directory, std::string snapshot_directory, std::string synchronous_directory,
                           DrivenVolumes& volumes)
    : directory_(std::move(directory)),
      snapshot_directory_(std::move(snapshot_directory)),
      synchronous_directory_(std::move(synchronous_directory)),
      volumes_(volumes) {
  for (const std::string& ns : os::list_directory(directory_).value_or(std::vector<std::string>())) thaw(ns);
}

void VolumeCopies::thaw(const std::string& ns, bool as_planned) const {
  const std::string note = directory_ + "/" + ns, files = os::read_file(note).value_or("");
  for (const std::string_view file : split(files, '\n')) {
    if (file.ends_with(kFrozenMount)) thaw_file_system(std::string(file.substr(0, file.size() - kFrozenMount.size())));
    if (file.ends_with("/cgroup.freeze") && os::write_existing(std::string(file), "0") && !as_planned)
      LOG_WARN("agent", "a backup or snapshot in namespace " << ns << " was interrupted; thawed " << file);
  }
  (void)os::remove_file(note);
}

std::vector<VolumeUse> VolumeCopies::built_in_uses() const {
  std::vector<VolumeUse> uses = volumes_.uses("local");
  for (VolumeUse& use : volumes_.uses(kSynchronousKind)) uses.push_back(std::move(use));
  return uses;
}

std::string VolumeCopies::mount_of(const std::string& id) const {
  for (const VolumeUse& use : built_in_uses())
    if (volume_id(use) == id && os::is_mount_point(use.directory)) return use.directory;
  return "";
}

std::string VolumeCopies::image_of(const std::string& name, const std::string& local_path) const {
  const std::string file = local_path.empty() ? synchronous_directory_ + "/" + name + "/data.img" : local_path + ".img";
  return os::exists(file) ? file : "";
}

// The uids of the pods that have these volumes, or are about to.
std::set<std::string> VolumeCopies::users_of(const std::set<std::string>& volumes) const {
  std::set<std::string> users;
  for (const VolumeUse& use : built_in_uses()) {
    const auto path = volumes_.path_of(use.pod_uid, use.name);
    const bool waits_for_data = !path && path.error().is(Reason::kGone);
    if (volumes.contains(volume_id(use)) && !waits_for_data) users.insert(use.pod_uid);
  }
  return users;
}

// Adds those of `pods` that are `users` to the namespace's note. Returns their cgroup.freeze files.
Result<std::vector<std::string>> VolumeCopies::hold_pods(const std::string& ns, const std::set<std::string>& users,
                                                         const std::vector<Json>& pods, runtime::Runtime& runtime) {
  std::vector<std::string> files;
  for (const Json& pod : pods) {
    const std::string uid = json::str(pod, {"metadata", "uid"}), name = json::str(pod, {"metadata", "name"});
    if (!users.contains(uid) || holding_container(pod)) continue;
    files.push_back(runtime.freezer_of(cgroup_parent(pod)));
    if (files.back().empty())
      return Error(Reason::kNotImplemented, "pods cannot be frozen on a node without cgroup v2: stop " + name +
                                                ", or make a backup with --freeze=false");
    auto holds = holds_.lock();
    holds->at(ns).held.insert(uid);
    TRY(os::write_all(holds->at(ns).note.get(), files.back() + "\n"));
  }
  if (!files.empty()) TRY(await_starts(users));
  return files;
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
  if (holds(pod_uid)) return nullptr;
  // Unlike a local volume, a synchronous one is set up for a further pod while it is held.
  if (holds_.lock()->empty()) return kept;
  const auto is_held = [&](const VolumeUse& use) {
    return use.pod_uid == pod_uid && !is_for_backup(use) && holds(volume_id(use));
  };
  return std::ranges::any_of(volumes_.uses(kSynchronousKind), is_held) ? nullptr : kept;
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
  if (holds->contains(ns) || holds->size() >= kMostCopies) return node_is_copying();
  os::Fd note(::open((directory_ + "/" + ns).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600));
  if (!note) return errno_error("create a state file in " + directory_, errno);
  holds->emplace(ns, Hold{std::move(note), std::move(held)});
  return {};
}

// As ops/backup/volumes/copier.h takes it. `volumes`: their ids.
Result<Json> VolumeCopies::order_for(const Json& holder, const std::vector<std::string>& command,
                                     std::set<std::string>& volumes) const {
  const bool saves = command[0] == volume_copy::kSave || command[0] == volume_copy::kSaveSnapshots;
  const int64_t limit = saves ? parse_int(command.back()).value_or(-1) : 0;
  if (command.size() != 2 || (!saves && command[0] != volume_copy::kRestore) || limit < 0 ||
      limit > volume_copy::kLongestFreezeMs)
    return Error(Reason::kBadRequest,
                 std::string("this helper pod and the `skerry backup` command ") + volume_copy::kOtherVersion);
  const std::string uid = json::str(holder, {"metadata", "uid"});
  const std::vector<VolumeUse> uses = built_in_uses();
  Json order;
  order["task"] = command[0];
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
    if (use == uses.end() || api::volume_snapshot::driver_of(use->volume).empty() || (!saves && use->read_only))
      return Error(Reason::kBadRequest, "volume " + name + " is not of a built-in class, or is not writable");
    Json& one = order["volumes"].emplace_back();
    one["path"] = TRY(volumes_.path_of(uid, name));
    one["claim"] = json::str(use->claim, {"metadata", "name"});
    one["image"] = image_of(json::str(use->volume, {"metadata", "name"}), json::str(use->source, "path"));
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
  const std::vector<VolumeUse> uses = built_in_uses();
  const auto use = std::ranges::find_if(uses, [&](auto& u) { return u.pod_uid == uid && u.name == volume; });
  if (use == uses.end()) return Error(Reason::kBadRequest, "this pod has no such volume");
  const std::string path = clean_path(json::str(use->source, "path"));
  const std::string directory = TRY(volumes_.path_of(uid, volume));
  const std::string unfinished = json::str(holder, {"metadata", "annotations", api::volume_data::kRestoring});
  const bool resumes = std::ranges::count(split(unfinished, ','), json::str(use->claim, {"metadata", "name"})) > 0;
  const bool is_local = use->kind == "local";
  const RestoreStage stage = TRY(is_local ? confirmed_restore_stage(path, directory) : restore_stage_in(directory));
  const auto set_stage = [is_local, path, directory](RestoreStage next) {
    return is_local ? set_confirmed_restore_stage(path, directory, next) : set_restore_stage_in(directory, next);
  };
  const bool replaces = json::find(holder, {"metadata", "annotations"}).contains(api::volume_copy::kReplacesFiles);
  const bool clears = stage == RestoreStage::kFilling || ((stage == RestoreStage::kFilled || replaces) && resumes);
  const os::Fd root = TRY(open_volume_root(directory));
  if (!clears && !TRY(is_empty_volume(root.get())))
    return Error(Reason::kConflict, std::string(api::volume_data::kNotEmpty) + ", and nothing is overwritten");
  TRY(set_stage(RestoreStage::kFilling));
  order["clears"] = clears;
  copy.on_success([this, uid, set_stage, directory]() -> Status {
    const os::Fd filled = TRY(open_volume_root(directory));
    TRY(mark_restored(filled.get(), DataMark::kAccepted));
    TRY(set_stage(RestoreStage::kFilled));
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
  const std::vector<std::string> files = TRY(hold_pods(ns, writers, pods, runtime));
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
  if (command[0] == volume_copy::kSaveSnapshots) {
    if (auto busy = backed_up_.lock(); busy->size() >= kMostCopies || !busy->insert(ns).second)
      return node_is_copying();
    const std::string scratch = snapshot_directory_ + "/backup-" + SystemRandom().uuid() + ".new";
    auto copy = std::make_unique<Copy>(*this, ns, Copy::Snapshots{volumes, pods, &runtime, {}, scratch});
    for (Json& volume : order["volumes"]) volume["snapshot"] = scratch + "/" + json::str(volume, "claim");
    TRY(copy->start(order));
    return std::unique_ptr<runtime::Session>(std::move(copy));
  }
  TRY(take_turn(ns, volumes));
  auto copy = std::make_unique<Copy>(*this, ns);
  // From here on no further pod gets these volumes.
  const std::set<std::string> users = users_of(volumes);
  if (command[0] == volume_copy::kRestore) {
    for (const Json& pod : pods())
      if (users.contains(json::str(pod, {"metadata", "uid"})) && !holding_container(pod))
        return Error(Reason::kConflict, "pod " + json::str(pod, {"metadata", "name"}) + " already uses the volume");
    TRY(begin_restore(holder, command[1], order, *copy));
  } else if (json::integer(order, "freezeMs") > 0) {
    order["freeze"] = TRY(hold_pods(ns, users, pods(), runtime));
  }
  TRY(copy->start(order));
  return std::unique_ptr<runtime::Session>(std::move(copy));
}

Result<Json> VolumeCopies::take_snapshot(const SnapshotOrder& wanted, const std::function<std::vector<Json>()>& pods,
                                         runtime::Runtime& runtime) {
  const Json volume = {{"path", wanted.path}, {"image", wanted.image}, {"snapshot", wanted.directory}};
  Copy copy(*this, wanted.ns, {{wanted.volume_id}, pods, &runtime, wanted.goes_on});
  return copy.take_snapshots(Json::array({volume}), wanted.freeze_limit, /*is_for_backup=*/false);
}

Result<Json> VolumeCopies::take_snapshots(const std::string& ns, Json volumes, milliseconds freeze_limit,
                                          const std::function<Status()>& goes_on,
                                          const std::function<std::vector<Json>()>& pods, runtime::Runtime& runtime) {
  std::set<std::string> ids;
  for (Json& volume : volumes) {
    ids.insert(json::str(volume, "id"));
    const std::string mount = mount_of(json::str(volume, "id"));
    volume["mount"] = mount;
    volume["image"] = mount.empty() ? "" : image_of("", json::str(volume, "localPath"));
  }
  Copy copy(*this, ns, {ids, pods, &runtime, goes_on});
  return copy.take_snapshots(volumes, freeze_limit, /*is_for_backup=*/true);
}

}  // namespace skerry::agent
