#include "net/policy/program.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <netinet/in.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
// Behind netinet/in.h.
#include <linux/netfilter.h>

#include <algorithm>
#include <cstring>
#include <numeric>

#include "embedded/policy_bpf.h"
#include "lib/os/files.h"

namespace skerry::policy {
namespace {

// Of Linux 6.4, which the headers may not know.
constexpr uint32_t kNetfilterProgram = 32, kNetfilterAttachment = 45;
struct NetfilterLink {
  uint32_t program, target, attachment, flags, family, hook;
  int32_t priority;
  uint32_t netfilter_flags;
};
constexpr int kLastPriority = 40;  // among the filters
constexpr uint32_t kOnlyKey = 0;

bool is_bpffs(const std::string& dir) {
  struct statfs info {};
  return ::statfs(dir.c_str(), &info) == 0 && static_cast<uint32_t>(info.f_type) == BPF_FS_MAGIC;
}

uint32_t id_of_map(const os::Fd& map) {
  bpf_map_info info{};
  uint32_t size = sizeof info;
  return bpf_obj_get_info_by_fd(map.get(), &info, &size) == 0 ? info.id : 0;
}

// Unpinned alone, a link would go on for a moment.
Status detach_all_but(const std::string& dir, const std::vector<std::string>& kept) {
  const std::vector<std::string> names = TRY(os::list_directory(dir));
  for (const std::string& name : names) {
    const std::string pin = dir + "/" + name;
    if (!name.starts_with("link_") || std::ranges::count(kept, pin) > 0) continue;
    if (const os::Fd link(bpf_obj_get(pin.c_str())); link) bpf_link_detach(link.get());
    TRY(os::remove_file(pin));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<Program>> Program::load(std::string pin_dir) {
  if (sizeof(void*) != 8) return Error(Reason::kNotImplemented, "eBPF for policies needs a 64-bit machine");
  const std::string_view image = embedded::policy_bpf();
  const std::unique_ptr<bpf_object, void (*)(bpf_object*)> object(
      bpf_object__open_mem(image.data(), image.size(), nullptr), bpf_object__close);
  if (!object) return errno_error("eBPF for policies: open", errno);
  bpf_program* program = bpf_object__next_program(object.get(), nullptr);
  bpf_program__set_type(program, static_cast<bpf_prog_type>(kNetfilterProgram));
  bpf_program__set_expected_attach_type(program, static_cast<bpf_attach_type>(kNetfilterAttachment));
  if (const int failed = bpf_object__load(object.get()))
    return errno_error("eBPF for policies needs Linux 6.4 with BTF: load", -failed);
  auto loaded = std::make_unique<Program>();
  loaded->pin_dir_ = std::move(pin_dir);
  loaded->program_.reset(::fcntl(bpf_program__fd(program), F_DUPFD_CLOEXEC, 3));
  loaded->plan_.reset(::fcntl(bpf_object__find_map_fd_by_name(object.get(), "plan"), F_DUPFD_CLOEXEC, 3));
  if (!loaded->program_ || !loaded->plan_) return errno_error("eBPF for policies: dup", errno);
  return loaded;
}

Status Program::write(std::vector<plan_row> rows) {
  if (rows.size() != rows_.size() || std::memcmp(rows.data(), rows_.data(), rows.size() * sizeof(plan_row)) != 0) {
    auto count = static_cast<uint32_t>(rows.size());
    bpf_map_create_opts options{};
    options.sz = sizeof options;
    options.map_flags = BPF_F_INNER_MAP;
    os::Fd array(bpf_map_create(BPF_MAP_TYPE_ARRAY, "skerry_rows", sizeof count, sizeof(plan_row), count, &options));
    if (!array) return errno_error("eBPF for policies: a map", errno);
    std::vector<uint32_t> keys(count);
    std::iota(keys.begin(), keys.end(), 0);
    if (bpf_map_update_batch(array.get(), keys.data(), rows.data(), &count, nullptr) != 0 ||
        bpf_map_freeze(array.get()) != 0)
      return errno_error("eBPF for policies: filling a map", errno);
    array_ = std::move(array);
    rows_ = std::move(rows);
  }
  return attached_ ? put_rows_in_force() : mend();
}

Status Program::put_rows_in_force() {
  uint32_t id = 0;
  if (bpf_map_lookup_elem(plan_.get(), &kOnlyKey, &id) == 0 && id == id_of_map(array_)) return {};
  const int fd = array_.get();
  if (bpf_map_update_elem(plan_.get(), &kOnlyKey, &fd, BPF_ANY) == 0) return {};
  return errno_error("eBPF for policies: changing the plan", errno);
}

// The kernel refuses a priority that is taken. That is also the only way to learn that our link still has it.
Status Program::attach(uint32_t family, uint32_t hook, Link& link) {
  for (int priority = link.fd ? link.priority : 1; priority <= kLastPriority; ++priority) {
    NetfilterLink wish{static_cast<uint32_t>(program_.get()), 0, kNetfilterAttachment, 0, family, hook, priority, 0};
    if (const long fd = ::syscall(SYS_bpf, BPF_LINK_CREATE, &wish, sizeof wish); fd >= 0) {
      link = {os::Fd(static_cast<int>(fd)), priority};
      return {};
    }
    if (errno != EBUSY) break;
    if (link.fd) return {};
  }
  return errno_error("eBPF for policies: attach", errno);
}

Status Program::mend() {
  attached_ = false;
  TRY(put_rows_in_force());
  if (!is_bpffs(pin_dir_)) {
    TRY(os::make_dirs(pin_dir_));
    if (::mount("bpf", pin_dir_.c_str(), "bpf", 0, "mode=0700") != 0)
      return errno_error("mount bpf on " + pin_dir_, errno);
  }
  std::vector<std::string> pins;
  for (const uint32_t family : {NFPROTO_IPV4, NFPROTO_IPV6})
    for (const uint32_t hook : {NF_INET_FORWARD, NF_INET_LOCAL_IN, NF_INET_LOCAL_OUT}) {
      Link& link = links_[pins.size()];
      TRY(attach(family, hook, link));
      bpf_link_info info{};
      uint32_t size = sizeof info;
      if (bpf_obj_get_info_by_fd(link.fd.get(), &info, &size) != 0)
        return errno_error("eBPF for policies: a link", errno);
      const std::string& pin = pins.emplace_back(pin_dir_ + "/link_" + std::to_string(info.id));
      if (bpf_obj_pin(link.fd.get(), pin.c_str()) != 0 && errno != EEXIST) return errno_error("pin " + pin, errno);
    }
  TRY(detach_all_but(pin_dir_, pins));
  attached_ = true;
  return {};
}

Status remove_program(const std::string& pin_dir) {
  while (is_bpffs(pin_dir)) {
    TRY(detach_all_but(pin_dir, {}));
    if (::umount2(pin_dir.c_str(), MNT_DETACH) != 0) return errno_error("unmount " + pin_dir, errno);
  }
  if (os::exists(pin_dir)) ::rmdir(pin_dir.c_str());
  return {};
}

}  // namespace skerry::policy
