#include "control/cluster/registered_servers.h"

#include <algorithm>
#include <map>
#include <set>

#include "lib/base/strings.h"

namespace skerry::app {
namespace {

std::string registration_key(const std::string& name) { return KnownServer::kPrefix + ("registered/" + name); }

// By name.
std::map<std::string, std::string> registered_urls(const std::vector<store::Value>& values) {
  const std::string prefix = registration_key("");
  std::map<std::string, std::string> urls;
  for (const store::Value& value : values)
    if (value.key.starts_with(prefix) && value.value) urls[value.key.substr(prefix.size())] = *value.value;
  return urls;
}

}  // namespace

std::vector<store::Operation> plan_registration(const std::vector<store::Value>& values, const KnownServer& self) {
  std::map<std::string, std::string> urls = registered_urls(values);
  if (urls[self.name] == self.url()) return {};
  std::vector<store::Operation> changes;
  changes.push_back({store::Operation::Kind::kPut, registration_key(self.name), make_bytes(self.url())});
  for (const auto& [name, url] : urls)
    if (url == self.url()) changes.push_back({store::Operation::Kind::kDelete, registration_key(name), nullptr});
  return changes;
}

std::vector<std::string> find_missing_servers(const std::vector<store::Value>& values,
                                              const std::vector<KnownServer>& known) {
  std::vector<std::string> names;
  for (const auto& [name, url] : registered_urls(values))
    if (std::ranges::count(known, name, &KnownServer::name) + std::ranges::count(known, url, &KnownServer::url) == 0)
      names.push_back(name);
  return names;
}

Result<std::vector<store::Operation>> plan_server_removal(const std::vector<store::Value>& values,
                                                          const std::vector<KnownServer>& known,
                                                          const std::string& name) {
  std::set<std::string> keys{registration_key(name)};
  for (const KnownServer& server : known) {
    if (server.name != name && server.addresses.substr(0, server.addresses.find(',')) != name) continue;
    if (server.serves) return Error(Reason::kConflict, "server " + server.name + " is running. Stop it first");
    keys.insert(server.key());
    keys.insert(registration_key(server.name));
  }
  std::vector<store::Operation> deletions;
  for (const store::Value& value : values)
    if (keys.contains(value.key))
      deletions.push_back({store::Operation::Kind::kDelete, value.key, nullptr, value.revision});
  if (deletions.empty()) return Error(Reason::kNotFound, "there is no server " + in_quotes(name));
  return deletions;
}

}  // namespace skerry::app
