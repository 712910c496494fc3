#include "control/controllers/node_ipam.h"

#include <utility>

#include "kube/api/node_network.h"
#include "lib/base/log.h"

namespace skerry::controllers {

Result<CidrParts> CidrParts::parse(const std::string& cidr, int part_bits) {
  auto range = IpRange::parse(cidr);
  if (!range || range->bits < 1 || part_bits < range->bits || part_bits > range->address.bits() - 2 ||
      part_bits - range->bits > 20)
    return Error(Reason::kBadRequest,
                 "\"" + cidr + "\" is not a range that can be cut into ranges of /" + std::to_string(part_bits));
  CidrParts p;
  p.all_ = {range->first(), range->bits};
  p.count_ = 1u << (part_bits - range->bits);
  p.part_bits_ = part_bits;
  return p;
}

std::string CidrParts::part(uint32_t index) const { return all_.part(part_bits_, index).str(); }

std::optional<uint32_t> CidrParts::index_of(const std::string& cidr) const {
  auto range = IpRange::parse(cidr);
  if (!range || range->bits != part_bits_ || !all_.contains(range->address)) return std::nullopt;
  const auto index = static_cast<uint32_t>(range->address.minus(all_.address, range->address.bits() - part_bits_));
  if (part(index) != cidr) return std::nullopt;
  return index;
}

NodeIpam::NodeIpam(Context& context, std::vector<CidrParts> parts, std::string backend)
    : Part(context, "node-ipam"),
      events_(context.client, context.executor, "cidrAllocator"),
      backend_(std::move(backend)) {
  for (const CidrParts& one : parts) families_.push_back({one});
  enqueue_all_of(api::kNodes);
}

Json NodeIpam::note(const api::Object& node) {
  const Json spec = json::find(node.json(), "spec");
  Json cidrs = json::list_of(spec, "podCIDRs");
  if (cidrs.empty() && !json::str(spec, "podCIDR").empty()) cidrs.push_back(spec["podCIDR"]);
  for (const Json& cidr : cidrs)
    for (Family& family : families_)
      if (auto index = family.parts.index_of(cidr.get<std::string>())) family.note(node.meta().name, *index);
  return cidrs;
}

void NodeIpam::Family::note(const std::string& node, uint32_t index) {
  const auto [had, fresh] = given.emplace(node, index);
  if (!fresh && had->second != index) {
    if (auto old = holders.find(had->second); old != holders.end() && old->second == node) holders.erase(old);
    had->second = index;
  }
  holders[index] = node;
}

std::optional<uint32_t> NodeIpam::choose(const Family& family, const std::string& node) {
  const auto is_taken = [&](uint32_t index) {
    auto holder = family.holders.find(index);
    return holder != family.holders.end() && holder->second != node && cache(api::kNodes).get(holder->second);
  };
  if (auto had = family.given.find(node); had != family.given.end() && !is_taken(had->second)) return had->second;
  uint32_t index = 0;
  for (auto& [held, by] : family.holders) {
    if (held != index) break;
    ++index;
  }
  if (index < family.parts.size()) return index;
  for (index = 0; index < family.parts.size(); ++index)
    if (!is_taken(index)) return index;
  return std::nullopt;
}

Result<Outcome> NodeIpam::reconcile(const Key& name) {
  api::ObjectPtr node = cache(api::kNodes).get(name);
  if (!node) return Outcome{};
  if (!std::exchange(knows_all_, true))
    for (auto& other : cache(api::kNodes).all()) note(*other);
  Json cidrs = note(*node);
  // One that has only the first family, as the cluster had no other when it came, gets the second.
  const bool foreign = cidrs.size() == 1 && !families_[0].parts.index_of(cidrs[0].get<std::string>());
  Json patch = {{"metadata", {{"uid", node->meta().uid}}}};
  const std::string told = api::network_backend_of(node->json());
  const bool knows_backend = told == backend_ || (told.empty() && backend_ == "vxlan");
  if (!knows_backend) patch["metadata"]["annotations"][api::kNetworkBackend] = backend_;
  if (cidrs.size() >= families_.size() || foreign || node->meta().deleting) {
    if (!knows_backend) TRY(client().patch(api::kNodes, "", name, api::PatchType::kMerge, std::move(patch)));
    return Outcome{};
  }
  for (size_t i = cidrs.size(); i < families_.size(); ++i) {
    const auto index = choose(families_[i], name);
    if (!index) {
      events_.record(client::reference_to(api::kNodes, "Node", *node), "Normal", "CIDRNotAvailable",
                     "Node " + name + " status is now: CIDRNotAvailable");
      return internal_error("no pod address range is left for node " + name);
    }
    families_[i].note(name, *index);
    cidrs.push_back(families_[i].parts.part(*index));
  }
  patch["spec"] = {{"podCIDR", cidrs[0]}, {"podCIDRs", cidrs}};
  if (!json::str(node->json(), {"spec", "podCIDR"}).empty())
    patch["metadata"]["annotations"]["skerry.io/added-pod-range"] = cidrs.back();  // see kube/api/validate/nodes.cc
  auto patched = client().patch(api::kNodes, "", name, api::PatchType::kMerge, std::move(patch));
  if (!patched) return patched.error();
  LOG_INFO("node-ipam", "node " << name << " has pod addresses " << json::dump(cidrs));
  return Outcome{};
}

}  // namespace skerry::controllers
