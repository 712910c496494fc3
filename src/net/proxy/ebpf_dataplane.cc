#include <arpa/inet.h>
#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <map>
#include <set>

#include "embedded/services_bpf.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/os/files.h"
#include "net/proxy/bpf_maps.h"
#include "net/proxy/dataplane.h"

namespace skerry::proxy {
namespace {

Error unavailable(const std::string& what, int err) {
  return {Reason::kNotImplemented, "eBPF services: " + what + ": " + std::strerror(err)};
}

Status ensure_bpffs(const std::string& dir) {
  std::error_code ec;
  std::filesystem::create_directories(dir, ec);
  struct statfs info {};
  if (statfs(dir.c_str(), &info) != 0) return unavailable(dir, errno);
  if (static_cast<unsigned long>(info.f_type) == BPF_FS_MAGIC) return {};
  if (mount("bpf", dir.c_str(), "bpf", 0, "mode=0700") != 0) return unavailable("mount bpf on " + dir, errno);
  return {};
}

map_address in_map(const IpAddress& ip) {
  const std::string bytes = (ip.is_v4() ? std::string(10, '\0') + "\xff\xff" : "") + ip.bytes();
  map_address address{};
  std::memcpy(&address, bytes.data(), std::min(bytes.size(), sizeof address));
  return address;
}

// Where clients are not told apart, and the address is nobody else's. A connected UDP socket cannot be moved to another
// backend, and an unconnected one would change it with every datagram, so UDP is only for backends that are fixed.
bool fits_sockets(const Frontend& f, bool is_fixed) {
  return f.ip && f.kind != Frontend::Kind::kNodePort && f.kind != Frontend::Kind::kNodeAddress && !f.sources.list &&
         (f.protocol == IPPROTO_TCP || (f.protocol == IPPROTO_UDP && is_fixed));
}

// Maps are shared with an earlier run, so that sockets and namespaces stay known over a restart. Empty: not this one.
std::string pin_of(const std::string& dir, const bpf_map* map) {
  const std::string name = bpf_map__name(map);
  if (name.find('.') != std::string::npos) return "";
  return dir + "/" + name + (name == "namespaces" ? "" : SKERRY_MAP_LAYOUT);
}

bool is_attached(const os::Fd& link) {
  bpf_link_info info{};
  __u32 size = sizeof info;
  return link && bpf_obj_get_info_by_fd(link.get(), &info, &size) == 0 && info.cgroup.cgroup_id != 0;
}

struct KeyLess {
  bool operator()(const service_key& a, const service_key& b) const { return std::memcmp(&a, &b, sizeof a) < 0; }
};

class Ebpf final : public Dataplane {
 public:
  Ebpf(bpf_object* object, EbpfOptions options) : options_(std::move(options)), object_(object) {
    services_ = bpf_object__find_map_fd_by_name(object, "services");
    backends_ = bpf_object__find_map_fd_by_name(object, "backends");
    namespaces_ = bpf_object__find_map_fd_by_name(object, "namespaces");
    // Ids of an earlier run may still be in the maps; a random start keeps clear of them.
    next_id_ = static_cast<uint32_t>(SystemRandom().next() & 0x7fffffff);
  }
  ~Ebpf() override { bpf_object__close(object_); }

  std::string_view name() const override { return "ebpf"; }

  Status set(const std::string& service, const std::vector<Frontend>& frontends) override {
    std::map<service_key, Frontend, KeyLess> wanted;
    for (auto& f : frontends) {
      if (!fits_sockets(f, service.empty())) continue;
      service_key key{in_map(f.ip), htons(f.port), f.protocol, 0};
      Frontend& own = wanted[key] = f;
      if (f.keep_source) own.backends = f.inside;  // every socket here is within the cluster
    }
    auto& have = by_service_[service];
    for (auto it = have.begin(); it != have.end();) {
      if (wanted.contains(it->first)) {
        ++it;
        continue;
      }
      drop(it->first, it->second.second);
      it = have.erase(it);
    }
    for (auto& [key, frontend] : wanted) {
      auto it = have.find(key);
      if (it != have.end() && it->second.first == frontend) continue;
      service_value value{next_id_++, static_cast<uint32_t>(frontend.backends.size()), frontend.affinity_s};
      const auto failed = [&](const char* map) {
        const int error = errno;
        drop_backends(value);
        return errno_error(std::string("eBPF services: map of ") + map, error);
      };
      uint32_t slot = 0;
      for (auto& b : frontend.backends) {
        backend_key k{value.id, slot++};
        backend_value v{in_map(b.ip), htons(b.port), 0};
        if (bpf_map_update_elem(backends_, &k, &v, BPF_ANY) != 0) return failed("backends");
      }
      if (bpf_map_update_elem(services_, &key, &value, BPF_ANY) != 0) return failed("services");
      if (it != have.end()) drop_backends(it->second.second);
      have[key] = {frontend, value};
    }
    if (have.empty()) by_service_.erase(service);
    return {};
  }

  Status commit() override {
    if (swept_) return {};
    swept_ = true;
    // What an earlier run put there and nobody wants any more.
    std::map<uint32_t, bool> ids;
    std::map<service_key, bool, KeyLess> ours;
    for (auto& [service, entries] : by_service_)
      for (auto& [key, entry] : entries) {
        ours[key] = true;
        ids[entry.second.id] = true;
      }
    std::vector<service_key> old_services;
    service_key key{}, next_key{};
    for (void* at = nullptr; bpf_map_get_next_key(services_, at, &next_key) == 0; at = &key) {
      key = next_key;
      if (!ours.contains(key)) old_services.push_back(key);
    }
    for (auto& k : old_services) bpf_map_delete_elem(services_, &k);
    std::vector<backend_key> old_backends;
    backend_key bkey{}, bnext{};
    for (void* at = nullptr; bpf_map_get_next_key(backends_, at, &bnext) == 0; at = &bkey) {
      bkey = bnext;
      if (!ids.contains(bkey.id)) old_backends.push_back(bkey);
    }
    for (auto& k : old_backends) bpf_map_delete_elem(backends_, &k);
    for (const std::string& name : os::list_directory(options_.pin_dir).value_or(std::vector<std::string>()))
      if (const std::string pin = options_.pin_dir + "/" + name; !pins_.contains(pin)) ::unlink(pin.c_str());
    return {};
  }

  // The links are held open, so that they outlive their pins.
  Status mend() override {
    TRY(ensure_bpffs(options_.pin_dir));
    bpf_map* map;
    bpf_object__for_each_map(map, object_) keep_pinned(pin_of(options_.pin_dir, map), bpf_map__fd(map));
    bpf_program* program;
    bpf_object__for_each_program(program, object_) {
      const std::string pin = options_.pin_dir + "/link_" + bpf_program__name(program);
      if (os::Fd& link = links_[pin]; !is_attached(link)) {
        const os::Fd cgroup(::open(options_.cgroup_root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        if (!cgroup) return unavailable(options_.cgroup_root, errno);
        const int fd = bpf_link_create(bpf_program__fd(program), cgroup.get(),
                                       bpf_program__expected_attach_type(program), nullptr);
        if (fd < 0) return unavailable(std::string("attach ") + bpf_program__name(program), errno);
        link.reset(fd);
        ::unlink(pin.c_str());  // of an earlier run's program, only now: no moment without one
      }
      keep_pinned(pin, links_[pin].get());
    }
    return {};
  }

  void set_namespace(uint64_t cookie, bool present) override {
    uint8_t one = 1;
    if (present) bpf_map_update_elem(namespaces_, &cookie, &one, BPF_ANY);
    else bpf_map_delete_elem(namespaces_, &cookie);
  }

 private:
  void keep_pinned(const std::string& pin, int fd) {
    if (pin.empty()) return;
    const bool first = pins_.insert(pin).second;
    if (!os::exists(pin) && bpf_obj_pin(fd, pin.c_str()) != 0 && first)
      LOG_WARN("proxy", "cannot pin " << pin << ": Services stop working when this process exits");
  }
  void drop_backends(const service_value& value) {
    for (uint32_t slot = 0; slot < value.count; ++slot) {
      backend_key k{value.id, slot};
      bpf_map_delete_elem(backends_, &k);
    }
  }
  void drop(const service_key& key, const service_value& value) {
    bpf_map_delete_elem(services_, &key);
    drop_backends(value);
  }

  const EbpfOptions options_;
  bpf_object* object_;
  std::map<std::string, os::Fd> links_;  // by their pins
  std::set<std::string> pins_;
  int services_, backends_, namespaces_;
  uint32_t next_id_;
  bool swept_ = false;
  std::map<std::string, std::map<service_key, std::pair<Frontend, service_value>, KeyLess>> by_service_;
};

int log_libbpf(enum libbpf_print_level level, const char* format, va_list args) {
  if (level == LIBBPF_DEBUG) return 0;
  char line[512];
  std::vsnprintf(line, sizeof line, format, args);
  LOG_DEBUG("proxy", "libbpf: " << line);
  return 0;
}

Result<bpf_object*> load_programs(const std::string& pin_dir) {
  auto image = embedded::services_bpf();
  LIBBPF_OPTS(bpf_object_open_opts, open_options, .object_name = "skerry");
  bpf_object* object = bpf_object__open_mem(image.data(), image.size(), &open_options);
  if (object == nullptr) return unavailable("open", errno);
  bpf_map* map;
  bpf_object__for_each_map(map, object) {
    if (const std::string pin = pin_of(pin_dir, map); !pin.empty()) bpf_map__set_pin_path(map, pin.c_str());
  }
  const int err = bpf_object__load(object);
  if (err == 0) return object;
  bpf_object__close(object);
  // This is how the verifier of an older kernel refuses a helper function that it does not know.
  return unavailable(err == -EINVAL ? "the kernel refuses the programs, which need Linux 5.18" : "load", -err);
}

}  // namespace

Result<std::unique_ptr<Dataplane>> make_ebpf_dataplane(const EbpfOptions& options) {
  libbpf_set_print(log_libbpf);
  if (options.cgroup_root.empty()) return Error(Reason::kNotImplemented, "eBPF services: no cgroup v2 is mounted");
  TRY(ensure_bpffs(options.pin_dir));
  const bool has_maps = os::exists(options.pin_dir + "/services" SKERRY_MAP_LAYOUT);
  auto object = load_programs(options.pin_dir);
  if (!object && has_maps) {  // a map of another size is in the way: start afresh
    TRY(remove_ebpf(options.pin_dir));
    TRY(ensure_bpffs(options.pin_dir));
    object = load_programs(options.pin_dir);
  }
  auto plane = std::make_unique<Ebpf>(TRY(std::move(object)), options);
  // Programs of another layout go on with their maps until the first commit has filled ours.
  if (!has_maps)
    for (const std::string& name : TRY(os::list_directory(options.pin_dir)))
      if (name.starts_with("link_"))
        (void)os::rename_file(options.pin_dir + "/" + name, options.pin_dir + "/old_" + name);
  TRY(plane->mend());
  return std::unique_ptr<Dataplane>(std::move(plane));
}

Status remove_ebpf(const std::string& pin_dir) {
  std::error_code ec;
  if (!std::filesystem::exists(pin_dir, ec)) return {};
  // Pinned links and maps go with their names.
  for (auto& entry : std::filesystem::directory_iterator(pin_dir, ec)) ::unlink(entry.path().c_str());
  struct statfs info {};
  while (statfs(pin_dir.c_str(), &info) == 0 && static_cast<unsigned long>(info.f_type) == BPF_FS_MAGIC)
    if (umount2(pin_dir.c_str(), MNT_DETACH) != 0) break;
  std::filesystem::remove(pin_dir, ec);
  return {};
}

}  // namespace skerry::proxy
