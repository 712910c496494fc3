#include "delivery/fleet/commits/site_servers.h"

#include <algorithm>

#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/replication/shared_trees.h"
#include "delivery/gitops/expansion/fetch_request.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr char kFetchingMap[] = "hub-fetching", kFallsBack[] = "fallBackToSites";

// By the whole URL, because only the sites may have credentials for another repository of the same server.
std::string reached_key(const std::string& url) { return "reached-" + tree::digest_of(url).substr(0, 16); }

bool is_unreached(const Json& map, const std::string& url) {
  return json::str(map, {"data", kFallsBack}) == "true" && !json::find(map, "data").contains(reached_key(url));
}

}  // namespace

Status SiteServers::set_up(bool has_rolled_out) {
  Json map = TRY(read_or_new(client_, api::kConfigMaps, kFetchingMap));
  if (json::find(map, "data").contains(kFallsBack)) return {};
  map["data"][kFallsBack] = has_rolled_out ? "true" : "false";
  return write_back(client_, api::kConfigMaps, map);
}

Status SiteServers::note_reached(const std::string& url) {
  Json map = TRY(read_or_new(client_, api::kConfigMaps, kFetchingMap));
  if (!is_unreached(map, url)) return {};
  map["data"][reached_key(url)] = gitops::server_of_repository(url);
  return write_back(client_, api::kConfigMaps, map);
}

Result<bool> SiteServers::may_be_for_sites(const std::string& url) {
  const Json map = TRY(read_or_new(client_, api::kConfigMaps, kFetchingMap));
  return is_unreached(map, url);
}

bool introduces_server(const tree::Tree& before, const tree::Tree& after, const std::string& url) {
  const std::string server = gitops::server_of_repository(url);
  const auto names_it = [&](const tree::Tree& files, const tree::File& file) {
    return to_lower(files.read(file.path).value_or("")).find(server) != std::string::npos;
  };
  const auto adds_it = [&](const tree::File& file) {
    const tree::File* was = before.find(file.path);
    return (was == nullptr || was->digest != file.digest) && names_it(after, file);
  };
  return std::ranges::any_of(after.files(), adds_it) &&
         std::ranges::none_of(before.files(), [&](const tree::File& file) { return names_it(before, file); });
}

}  // namespace skerry::fleet
