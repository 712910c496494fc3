#include "node/join/server_search.h"

#include <algorithm>

#include "kube/client/server_name.h"
#include "kube/lan_discovery/lan.h"
#include "lib/base/log.h"
#include "lib/json/json.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr size_t kMostFoundKept = 3, kMostCheckedAtOnce = 4;

std::vector<std::string> servers_in_settings(const EnrollmentOptions& options) {
  std::vector<std::string> urls = options.fallback_servers;
  urls.insert(urls.begin(), options.server);
  for (std::string& url : urls)
    while (url.ends_with('/')) url.pop_back();
  return urls;
}

}  // namespace

std::string server_that_answers(const EnrollmentOptions& options) {
  const std::vector<std::string> urls = servers_in_settings(options);
  http::Client client;
  for (const std::string& url : urls)
    if (urls.size() > 1 && client::answers_ping(client, url, {.insecure = true})) return url;  // the token will decide
  return urls[0];
}

ServerSearch::ServerSearch(const EnrollmentOptions& options, const Layout& layout)
    : file_(layout.agent_dir() + "/found-servers.json"),
      given_(servers_in_settings(options)),
      asks_lan_(options.lan_discovery && !given_[0].starts_with("https://127.")),
      has_names_(std::ranges::any_of(given_, client::has_dns_name)) {
  const Json kept = json::parse_json(os::read_file(file_, 4096).value_or("")).value_or(Json());
  if (asks_lan_) found_ = json::strings(json::find(kept, "servers"));
  if (!has_names_) by_name_ = true;
  else if (kept.contains("byName")) by_name_ = json::boolean(kept, "byName");
}

std::vector<std::string> ServerSearch::spares() const {
  std::vector<std::string> all = found_;
  all.insert(all.end(), given_.begin() + 1, given_.end());
  return all;
}

http::ClientTls ServerSearch::tls(const NodeIdentity& identity) const {
  http::ClientTls tls = client_tls(identity);
  tls.server_name = is_by_name(identity) ? client::kNameOfEveryServer : "";
  return tls;
}

bool ServerSearch::needs_other_name(http::Client& client, const NodeIdentity& identity) const {
  http::ClientTls in_use{.ca_pem = identity.server_ca_pem}, other = in_use;
  (is_by_name(identity) ? in_use : other).server_name = client::kNameOfEveryServer;
  return std::ranges::any_of(given_, [&](const std::string& url) {
    return client::answers_ping(client, url, other) && !client::answers_ping(client, url, in_use);
  });
}

void ServerSearch::save(const NodeIdentity& identity) const {
  Json kept;
  kept["version"] = 1;
  kept["servers"] = found_;
  kept["byName"] = is_by_name(identity);
  if (const Status written = os::write_file_atomic(file_, json::dump(kept), 0600); !written)
    LOG_WARN("agent", written.error().message);
}

bool ServerSearch::look(http::Client& client, const NodeIdentity& identity, MonoTime now, Random& random) {
  due_ = now + pause_.next();
  if (has_names_ && needs_other_name(client, identity)) {
    by_name_ = !is_by_name(identity);
    save(identity);
    return true;
  }
  if (!asks_lan_) return false;
  // By its first id, which a server that was set back to before a rotation has as well.
  std::vector<lan::Found> hints = lan::ask(lan::Role::kServer, identity.cluster_ids.back());
  for (size_t checked = 0; checked < kMostCheckedAtOnce && !hints.empty(); ++checked) {
    std::swap(hints[random.below(hints.size())], hints.back());  // a stranger who answers faster is not always first
    const std::string url = hints.back().url();
    hints.pop_back();
    if (std::ranges::count(found_, url) + std::ranges::count(given_, url) > 0) continue;
    if (!client::answers_ping(client, url,
                              {.ca_pem = identity.server_ca_pem, .server_name = client::kNameOfEveryServer}))
      continue;
    by_name_ = is_by_name(identity) || !client::answers_ping(client, url, {.ca_pem = identity.server_ca_pem});
    LOG_INFO("agent", "discovered a server of this cluster on the LAN at " << url);
    found_.insert(found_.begin(), url);
    found_.resize(std::min(found_.size(), kMostFoundKept));
    save(identity);
    return true;
  }
  return false;
}

}  // namespace skerry::app
