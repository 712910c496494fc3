#include "control/cluster/roll_call.h"

#include "lib/base/ip_address.h"
#include "lib/base/url.h"
#include "lib/json/json.h"

namespace skerry::app {

std::string KnownServer::url() const {
  const auto first = IpAddress::parse(addresses.substr(0, addresses.find(',')));
  return first ? "https://" + url_host(first->str()) + ":" + std::to_string(port) : "";
}

std::string KnownServer::value() const {
  Json value;
  value["name"] = name;
  value["addresses"] = addresses;
  value["port"] = port;
  value["member"] = member;
  value["version"] = version;
  if (store_limit > 0) value["storeLimit"] = store_limit;
  if (!disk_fault.empty()) value["diskFault"] = disk_fault;
  if (leads) value["leads"] = true;
  return json::dump(value);
}

void RollCall::take(const std::vector<store::Value>& values,
                    const std::function<bool(const KnownServer&)>& is_stranger) {
  std::map<std::string, Entry> now;
  for (const store::Value& value : values) {
    const Json said = json::parse_json(value.value ? *value.value : "").value_or(Json());
    Entry entry{{json::str(said, "name"), json::str(said, "addresses"),
                 static_cast<uint16_t>(json::integer(said, "port")), json::str(said, "member")},
                value.revision};
    entry.server.version = json::str(said, "version");
    entry.server.store_limit = json::integer(said, "storeLimit");
    entry.server.disk_fault = json::str(said, "diskFault");
    entry.server.leads = json::boolean(said, "leads");
    if (entry.server.url().empty()) continue;  // in a form of a later version
    if (const auto before = entries_.find(value.key);
        before != entries_.end() && before->second.revision == value.revision)
      entry.silent = std::min(before->second.silent + 1, kRoundsUntilForgotten);
    if (is_stranger && is_stranger(entry.server)) entry.silent = kRoundsUntilForgotten;
    entry.server.serves = entry.silent < kRoundsUntilAbsent;
    now[value.key] = std::move(entry);
  }
  entries_ = std::move(now);
}

std::vector<KnownServer> RollCall::servers() const {
  std::vector<KnownServer> all;
  for (const auto& [key, entry] : entries_)
    if (entry.silent < kRoundsUntilForgotten) all.push_back(entry.server);
  return all;
}

std::vector<store::Operation> RollCall::to_forget() const {
  std::vector<store::Operation> deletions;
  for (const auto& [key, entry] : entries_)
    if (entry.silent == kRoundsUntilForgotten)
      deletions.push_back({store::Operation::Kind::kDelete, key, nullptr, entry.revision});
  return deletions;
}

}  // namespace skerry::app
