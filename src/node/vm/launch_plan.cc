#include "node/vm/launch_plan.h"

#include "lib/json/json.h"

namespace skerry::vm {

std::string encode_plan(const LaunchPlan& plan) {
  if (plan.is_import) return json::dump({{"import", true}});
  Json out = {{"qemu", plan.qemu},
              {"diskBus", static_cast<int>(plan.disk_bus)},
              {"board", static_cast<int>(plan.board)},
              {"image", plan.image_path},
              {"instanceID", plan.instance_id},
              {"mac", plan.mac},
              {"address", plan.lease.address.str()},
              {"router", plan.lease.router.str()},
              {"mtu", plan.lease.mtu},
              {"hostname", plan.lease.hostname},
              {"searchDomains", plan.lease.search_domains}};
  for (const IpAddress& server : plan.lease.name_servers) out["nameServers"].push_back(server.str());
  for (const DiskVolume& volume : plan.volumes)
    out["volumes"].push_back({{"path", volume.path}, {"readOnly", volume.read_only}, {"capacity", volume.capacity}});
  return json::dump(out);
}

Result<LaunchPlan> decode_plan(std::string_view text) {
  const Json in = TRY(json::parse_json(text));
  LaunchPlan plan;
  plan.is_import = json::boolean(in, "import");
  if (plan.is_import) return plan;
  plan.qemu = json::strings(json::find(in, "qemu"));
  if (plan.qemu.empty()) return Error(Reason::kBadRequest, "the launch plan names no program");
  plan.disk_bus = static_cast<DiskBus>(json::integer(in, "diskBus"));
  plan.board = static_cast<Board>(json::integer(in, "board"));
  plan.image_path = json::str(in, "image");
  plan.instance_id = json::str(in, "instanceID");
  plan.mac = json::str(in, "mac");
  plan.lease.address = TRY(IpRange::parse_v4(json::str(in, "address")));
  plan.lease.router = TRY(IpAddress::parse_v4(json::str(in, "router")));
  plan.lease.mtu = static_cast<int>(json::integer(in, "mtu"));
  plan.lease.hostname = json::str(in, "hostname");
  plan.lease.search_domains = json::strings(json::find(in, "searchDomains"));
  for (const std::string& server : json::strings(json::find(in, "nameServers")))
    plan.lease.name_servers.push_back(TRY(IpAddress::parse(server)));
  for (const Json& volume : json::list_of(in, "volumes"))
    plan.volumes.push_back({json::str(volume, "path"), json::boolean(volume, "readOnly"),
                            static_cast<uint64_t>(json::integer(volume, "capacity"))});
  return plan;
}

}  // namespace skerry::vm
