#include "node/runtime/seccomp_cache.h"

#include <utility>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/runtime/seccomp.h"
#include "node/runtime/seccomp_filter.h"

namespace skerry::runtime {
namespace {

constexpr const char* kFilterAnnotation = "run.oci.seccomp_bpf_data";
constexpr size_t kMaxCachedFilters = 8;  // A node's pods have few different sets of capabilities.

}  // namespace

bool SeccompCache::apply(const std::string& key, Json& config) const {
  auto filters = filters_.lock();
  const auto found = filters->find(key);
  if (found == filters->end()) return false;
  config["annotations"][kFilterAnnotation] = found->second;
  // The annotation replaces this profile. A crun that ignored it would start nothing, rather than run unconfined.
  config["linux"]["seccomp"] = {{"defaultAction", "SCMP_ACT_ERRNO"}};
  return true;
}

void SeccompCache::add(const std::string& key, const std::string& path) {
  const auto compiled = os::read_file(path, BPF_MAXINSNS * sizeof(sock_filter));
  const auto shortened = compiled ? shorten_seccomp_filter(decode_seccomp_filter(*compiled)) : std::nullopt;
  if (!shortened) return;
  std::string encoded = base64_encode(encode_seccomp_filter(*shortened));
  auto filters = filters_.lock();
  if (filters->size() >= kMaxCachedFilters && !filters->contains(key)) filters->erase(filters->begin());
  (*filters)[key] = std::move(encoded);
}

Status replace_cached_filter_by_profile(Json& config) {
  if (json::find(config, {"annotations", kFilterAnnotation}).is_null()) return {};
  config["annotations"].erase(kFilterAnnotation);
  Seccomp seccomp;
  seccomp.type = Seccomp::Type::kRuntimeDefault;
  const auto capabilities = json::strings(json::find(config, {"process", "capabilities", "bounding"}));
  config["linux"]["seccomp"] = TRY(seccomp_profile(seccomp, capabilities));
  return {};
}

}  // namespace skerry::runtime
