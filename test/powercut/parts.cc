#include "parts.h"

#include <sys/stat.h>

#include "kube/api/local_path.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/checked_file.h"
#include "node/runtime/exit_record.h"
#include "node/runtime/image_store.h"
#include "node/runtime/state_json.h"
#include "node/sync/mirror_store.h"
#include "node/sync/node_state.h"
#include "node/volumes/local.h"
#include "store/store/sqlite_store.h"

namespace skerry::powercut {
namespace {

using Numbers = std::vector<int64_t>;
using std::to_string;

const SystemClock kClock;

// Of a length that depends on the number, and all of it does.
std::string text_of(int64_t number) {
  std::string text;
  while (text.size() < static_cast<size_t>(20 + number * 397 % 3000)) text += to_string(number) + " ";
  return text;
}
Result<int64_t> number_in(const std::string& text) {
  const int64_t number = std::atoll(text.c_str());
  if (text != text_of(number)) return internal_error("something was read that was never written");
  return number;
}

// Where every `period`-th write removes: the last of those that may have taken place, or 0.
int64_t last_removal(const Slot& slot, int64_t period) { return slot.begun - slot.begun % period; }

// ---- the server's store: three writers at once, with deletions and compaction; the last slot has the revision

constexpr size_t kWriters = 3, kKeys = 20;
constexpr int64_t kDeleteEvery = 7;

Result<std::unique_ptr<store::Store>> open_store(const Disk& disk) {
  store::SqliteOptions options;
  options.path = disk.path("state.db");
  return store::open_sqlite_store(options, kClock);
}

Status write_keys(store::Store& store, Slot* slots, size_t writer, std::mt19937 random) {
  for (Slot& revision = slots[kWriters * kKeys];;) {
    const size_t key = writer * kKeys + random() % kKeys;
    const int64_t number = ++slots[key].begun;
    const bool deletes = number % kDeleteEvery == 0;
    store::Transaction t;
    t.operations.push_back({deletes ? store::Operation::Kind::kDelete : store::Operation::Kind::kPut,
                            "/k/" + to_string(key), deletes ? nullptr : make_bytes(text_of(number)),
                            store::Operation::kAny});
    const int64_t done = TRY(store.commit(std::move(t)));
    slots[key].kept = number;
    if (writer == 0) revision.begun = INT64_MAX, revision.kept = done;
    if (random() % 50 == 0) (void)store.compact(done - 20);
  }
}

Status write_store(const Disk& disk, Slot* slots, std::mt19937& random) {
  const auto store = TRY(open_store(disk));
  std::vector<std::jthread> writers;
  for (size_t w = 0; w < kWriters; ++w)
    writers.emplace_back([&, w, seed = random()] { (void)write_keys(*store, slots, w, std::mt19937(seed)); });
  return {};
}

Result<Numbers> read_store(const Disk& disk, const Slot* slots) {
  const auto store = TRY(open_store(disk));
  Numbers found;
  for (size_t key = 0; key < kWriters * kKeys; ++key) {
    const auto value = store->get("/k/" + to_string(key));
    if (!value && !value.error().is(Reason::kNotFound)) return value.error();
    found.push_back(value ? TRY(number_in(*value->value)) : last_removal(slots[key], kDeleteEvery));
  }
  found.push_back(std::min<int64_t>(store->revision(), slots[kWriters * kKeys].begun));
  return found;
}

// ---- a node's mirror: most commits are not synced, and only sync() acknowledges

Status write_mirror(const Disk& disk, Slot* slots, std::mt19937& random) {
  Executor executor(1, kClock);
  const auto mirror = TRY(agent::MirrorStore::open(disk.path("mirror.db"), executor));
  for (;;) {
    const size_t key = random() % kSlots;
    mirror->put(key % 2 ? "pods" : "note", to_string(key), make_bytes(text_of(++slots[key].begun)));
    if (random() % 3 == 0) mirror->flush();
    if (random() % 8 != 0) continue;
    TRY(mirror->sync());
    for (size_t i = 0; i < kSlots; ++i) slots[i].kept = slots[i].begun.load();
  }
}

Result<Numbers> read_mirror(const Disk& disk, const Slot*) {
  Executor executor(1, kClock);
  const auto mirror = TRY(agent::MirrorStore::open(disk.path("mirror.db"), executor));
  if (os::exists(disk.path("mirror.db.damaged"))) return internal_error("it was damaged");
  Numbers found;
  for (size_t key = 0; key < kSlots; ++key) {
    const auto value = mirror->get(key % 2 ? "pods" : "note", to_string(key));
    found.push_back(value ? TRY(number_in(**value)) : 0);
  }
  return found;
}

// ---- images on one base: tags move, images go, the base is found damaged and is replaced

constexpr size_t kTags = 3;
constexpr int64_t kRemoveEvery = 4;

std::string tar_of(const std::string& name, const std::string& data) {
  std::string tar(512, '\0');
  name.copy(tar.data(), 99);
  std::snprintf(&tar[100], 48, "0000644%c0000000%c0000000%c%011zo", 0, 0, 0, data.size());
  tar.replace(148, 9, "        0").replace(257, 5, "ustar");
  unsigned sum = 0;
  for (const char c : tar) sum += static_cast<unsigned char>(c);
  std::snprintf(&tar[148], 7, "%06o", sum);
  tar += data;
  tar.resize((tar.size() + 511) / 512 * 512 + 1024);
  return tar;
}
std::string tag_of(size_t slot) { return "docker.io/library/x:" + to_string(slot); }
const std::string kBase(100'000, 'b');

Status add_image(runtime::ImageStore& images, size_t slot, int64_t number) {
  const std::string tars[] = {tar_of("base", kBase), tar_of("own" + to_string(slot), text_of(number))};
  runtime::ImageStore::NewImage image;
  image.config = R"({"rootfs":{"diff_ids":[")" + crypt::sha256_digest(tars[0]) + R"(",")" +
                 crypt::sha256_digest(tars[1]) + R"("]}})";
  image.tags = {tag_of(slot)};
  image.open_layer = [&](size_t i) -> Result<runtime::ByteSource> {
    return runtime::ByteSource(
        [rest = std::string_view(tars[i])]() mutable -> Result<std::string_view> { return std::exchange(rest, {}); });
  };
  (void)TRY(images.add(image));
  return {};
}

Status write_images(const Disk& disk, Slot* slots, std::mt19937& random) {
  const auto images = TRY(runtime::ImageStore::open(disk.path("images")));
  for (;;) {
    for (const runtime::ImageInfo& image : images->list())
      if (image.repo_tags.empty()) TRY(images->remove(image.id));
    const size_t slot = random() % kTags;
    const int64_t number = ++slots[slot].begun;
    const auto before = images->find(tag_of(slot));
    if (before && random() % 4 == 0)
      TRY(os::write_file_atomic(TRY(images->layer_directories(before->id)).back() + "/../damaged", ""));
    if (number % kRemoveEvery != 0) TRY(add_image(*images, slot, number));
    else if (before) TRY(images->remove(before->id));
    slots[slot].kept = number;
  }
}

Result<Numbers> read_images(const Disk& disk, const Slot* slots) {
  const auto images = TRY(runtime::ImageStore::open(disk.path("images")));
  images->release({});
  Numbers found;
  for (size_t slot = 0; slot < kTags; ++slot) {
    const auto image = images->find(tag_of(slot));
    found.push_back(last_removal(slots[slot], kRemoveEvery));
    if (!image) continue;
    const auto layers = TRY(images->layer_directories(image->id));
    found.back() = TRY(number_in(TRY(os::read_file(layers[0] + "/own" + to_string(slot)))));
    if (TRY(os::read_file(layers[1] + "/base")) != kBase) return internal_error("the base is not whole");
    for (const std::string& layer : layers)
      if (!os::exists(layer + "/../sums")) return internal_error("a layer has no listing");
    if (const std::string damage = TRY(images->find_damage(image->id, true, nullptr)); !damage.empty())
      return internal_error(damage);
  }
  return found;
}

// ---- a node's identity

Status write_identity(const Disk& disk, Slot* slots, std::mt19937&) {
  TRY(os::make_dirs(disk.path("agent")));
  for (;; slots->kept = slots->begun.load())
    TRY(auth::write_secret_file(disk.path("agent/identity.json"), text_of(++slots->begun)));
}

Result<Numbers> read_identity(const Disk& disk, const Slot*) {
  os::check_files_in(disk.path("agent"));
  if (!os::exists(disk.path("agent/identity.json"))) return Numbers{0};
  return Numbers{TRY(number_in(TRY(auth::read_secret_file(disk.path("agent/identity.json")))))};
}

// ---- how containers have ended, which is of use only with the records of container and sandbox

Status write_exits(const Disk& disk, Slot* slots, std::mt19937&) {
  for (;; slots->kept = slots->begun.load()) {
    const int64_t number = ++slots->begun;
    const std::string directory = disk.path("containers/" + to_string(number));
    TRY(os::remove_tree(directory));
    TRY(os::make_dirs(directory + "/pod"));
    TRY(runtime::write_record(directory + "/pod/sandbox.json", number));
    runtime::prepare_for_exit(directory, directory + "/pod/sandbox.json");
    TRY(runtime::write_record(directory + "/state.json", number));
    if (!runtime::write_exit_record(directory, text_of(number))) return internal_error("not written");
  }
}

Result<Numbers> read_exits(const Disk& disk, const Slot*) {
  int64_t last = 0;
  const auto names = os::list_directory(disk.path("containers")).value_or(std::vector<std::string>());
  for (const std::string& name : names) {
    const std::string directory = disk.path("containers/" + name);
    if (const auto text = runtime::read_exit_record(directory); text &&
                                                                runtime::read_record(directory + "/state.json") &&
                                                                runtime::read_record(directory + "/pod/sandbox.json"))
      last = std::max(last, TRY(number_in(*text)));
  }
  for (const std::string& name : names)
    if (name != to_string(last)) TRY(os::remove_tree(disk.path("containers/" + name)));
  return Numbers{last};
}

// ---- volumes of local-path, each a file system in a file: made, written by a pod that syncs, and erased

constexpr int64_t kWritesPerVolume = 25;

class Nobody final : public client::Client {
  Result<api::Response> send(api::Request) override { return Error(Reason::kServiceUnavailable, "away"); }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override {
    return Error(Reason::kServiceUnavailable, "away");
  }
};

struct VolumeNode {
  explicit VolumeNode(const Disk& on) : disk(on) {}
  ~VolumeNode() { executor.stop(); }

  std::string path(int64_t volume) const { return disk.path("storage/pvc-" + to_string(volume) + "_default_data"); }
  agent::VolumeUse use(int64_t volume) const {
    const Json source = {{"path", path(volume)}};
    return {.kind = "local",
            .source = source,
            .volume = {{"metadata",
                        {{"name", "pvc-" + to_string(volume)}, {"annotations", {{api::local_path::kNode, "n"}}}}},
                       {"spec", {{"local", source}, {"capacity", {{"storage", "16Mi"}}}}}},
            .directory = disk.path("mounts/" + to_string(volume))};
  }
  Result<std::string> set_up(int64_t volume) {
    TRY(os::make_dirs(use(volume).directory));
    return TRY(volumes.set_up(use(volume))).path;
  }

  const Disk& disk;
  const agent::AgentOptions options = [this] {
    agent::AgentOptions made;
    made.node_name = "n";
    made.data_dir = disk.path("storage");
    return made;
  }();
  Nobody server;
  Executor executor{1, kClock};
  std::unique_ptr<agent::MirrorStore> file = *agent::MirrorStore::open(disk.path("volumes.db"), executor);
  agent::NodeState state{*file};
  agent::Mirror mirror{*file, state, "n", server, executor};
  client::EventRecorder events{server, executor, "kubelet"};
  agent::DrivenVolumes driven{{disk.path("mounts"), state, events, executor, nullptr, nullptr}};
  agent::VolumeCopies copies{disk.path("copies"), disk.path("snapshots"), disk.path("synchronous"), driven};
  agent::DataGuard guard{"n", mirror, state, events, server, executor};
  agent::MountGuard mounts{options, mirror, events, server, executor};
  agent::VolumeFencing fencing{options, driven};
  agent::StorageReport report{options, server, mirror, state, executor};
  agent::LocalVolumes volumes{options, mirror, state, events, copies, guard, mounts, fencing, report};
};

// Write number n goes into volume n / kWritesPerVolume; the one before is erased once it is acknowledged.
Status write_volumes(const Disk& disk, Slot* slots, std::mt19937&) {
  VolumeNode node(disk);
  for (;;) {
    const int64_t volume = (slots->begun + 1) / kWritesPerVolume;
    const std::string mounted = TRY(node.set_up(volume));
    const os::Fd file(::open((mounted + "/data").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    for (bool first = true; (slots->begun + 1) / kWritesPerVolume == volume; first = false) {
      const int64_t number = ++slots->begun;
      if (::pwrite(file.get(), &number, sizeof number, 0) < 0 || ::fsync(file.get()) != 0)
        return errno_error("write", errno);
      slots->kept = number;
      if (!first || volume == 0) continue;
      TRY(node.volumes.tear_down(node.use(volume - 1), true));
      TRY(node.volumes.erase(node.use(volume - 1).volume, node.path(volume - 1)));
      ::rmdir(node.use(volume - 1).directory.c_str());
    }
  }
}

Result<Numbers> read_volumes(const Disk& disk, const Slot* slots) {
  VolumeNode node(disk);
  int64_t number = 0;
  for (int64_t volume = slots->begun / kWritesPerVolume; volume >= slots->kept / kWritesPerVolume; --volume) {
    const std::string data = os::read_file(TRY(node.set_up(volume)) + "/data").value_or("");
    TRY(node.volumes.tear_down(node.use(volume), true));
    if (data.size() != sizeof number) continue;
    std::memcpy(&number, data.data(), sizeof number);
    break;
  }
  return Numbers{number};
}

}  // namespace

const std::vector<Part>& parts() {
  static const std::vector<Part> all = {
      {"store", 30, "fsync fdatasync", write_store, read_store},
      {"mirror", 40, "fdatasync", write_mirror, read_mirror},
      {"images", 3, "syncfs", write_images, read_images},
      {"identity", 4, "fsync", write_identity, read_identity},
      {"exits", 3, "fdatasync", write_exits, read_exits},
      {"volumes", 20, "fsync", write_volumes, read_volumes},
  };
  return all;
}

}  // namespace skerry::powercut
