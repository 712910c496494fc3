// The section "Uplink": an agent's link to its server, a site's link to its hub, and the links of a hub's sites.
#include <algorithm>

#include "ops/status/checks.h"
#include "ops/status/wording.h"
#include "ops/support/scrubber.h"

namespace skerry::status {
namespace {

std::string without_credentials(const std::string& url) { return support::Scrubber().scrub(url); }
std::string curl_command(const std::string& url) { return "curl -ki -m 10 " + shell_word(url); }

Section uplink_before_join(const Facts& facts, const std::string& url) {
  Section section{State::kProblem, "not joined"};
  if (url.empty())
    section.add({"NotJoined", "This agent has not joined a cluster", "",
                 "Set server and token. To get a token, run on a server", "skerry token create"});
  else if (!facts.server_probe)
    section.add({"NotJoined", "This agent cannot reach " + url + " to join", facts.server_probe.error().message,
                 "Check the URL, the server and its firewall", curl_command(url + "/ping")});
  else
    section.add({"NotJoined", "This agent has not joined, although " + url + " is reachable", "",
                 "If the token is refused, get another on a server", "skerry token create"});
  return section;
}

// The node notices a dead link only at its next heartbeat, so both the node and a probe must confirm the link.
Section uplink_of_agent(const Facts& facts) {
  const std::string url = without_credentials(facts.server_url);
  if (!facts.joined && facts.process != Process::kNoAccess) return uplink_before_join(facts, url);
  if (const std::string obstacle = process_obstacle(facts); !obstacle.empty()) return unchecked_section(obstacle);
  Section section;
  if (!was_read(facts, facts.node_uplink, "link state", section)) return section;
  const auto outage = facts.node_uplink->get<std::string>();
  if (facts.server_probe && outage.empty()) return {State::kOk, "connected to " + url};
  section.summarize("not connected to " + url);
  if (facts.server_probe) {
    section.add(see_log(facts, "Reconnecting", "The server is back, but the node has not reconnected yet", outage));
    return section;
  }
  const Error& error = facts.server_probe.error();
  if (error.is(Reason::kUnauthorized) || error.is(Reason::kForbidden))
    section.add({"NodeRejected", "The server rejects this node", error.message,
                 "If it was revoked, join it again with a token from a server", "skerry token create"});
  else
    section.add({"ServerUnreachable", "This node is offline",
                 outage.empty() ? error.message : outage + " (" + error.message + ")",
                 "Check the server and the network", curl_command(url + "/ping")});
  return section;
}

Section uplinks_of_sites(const Facts& facts) {
  Section section;
  if (!was_read(facts, facts.sites, "sites", section)) return section;
  size_t total = 0, connected = 0;
  for (const Json& site : *facts.sites) {
    const std::string state = json::str(site, {"status", "state"}), seen = json::str(site, {"status", "seen"});
    if (state == "Revoked") continue;
    ++total;
    if (state == "Offline")
      section.add({"SiteOffline", "Site " + object_name(site) + " has been offline" + for_how_long(seen, facts.now), "",
                   "Check its power and network, and run there", "skerry status"});
    else if (!seen.empty()) ++connected;
  }
  section.summarize(ratio(connected, total, "sites connected"));
  return section;
}

// The link has been in its state since the last write to the site's status, or longer.
std::string link_duration(const Json& site_status, WallTime now) {
  std::string last_write;
  for (const Json& entry : json::list_of(json::find(site_status, "metadata"), "managedFields"))
    last_write = std::max(last_write, json::str(entry, "time"));
  const std::string duration = for_how_long(last_write, now);
  return duration.empty() ? "" : duration + " or more";
}

Section uplink_of_site(const Facts& facts) {
  Section section;
  const bool has_status = was_read(facts, facts.site_status, "link state", section);
  if (section.state != State::kOk) return section;
  if (!has_status && facts.hub_url.empty()) return {State::kNotApplicable, "this server has no hub"};
  const Json stored = has_status ? *facts.site_status : Json();
  const Json live = facts.live_site.value_or(Json());
  const std::string stored_hub = json::str(live, "hub", json::str(stored, {"data", "hub"}));
  const std::string hub = without_credentials(facts.hub_url.empty() ? stored_hub : facts.hub_url);
  const std::string link = json::str(live, "link", "connecting");
  if (!facts.live_site) {
    section.summarize("link to " + hub + " not checked");
    section.add({"NotChecked", "Cannot ask the leader, which holds the link to the hub",
                 facts.live_site.error().message, "Run on the leader", "skerry status"},
                State::kUnknown);
    return section;
  }
  if (!json::boolean(live, "running")) {
    section.add({"HubNotConfigured", "This cluster is a site, but its leading server runs without the setting hub", "",
                 "Set hub on every server and restart. Or, if the site has left its fleet",
                 facts.commands.kubectl + " delete configmap -n kube-system site-status"});
  } else if (!facts.hub_url.empty() && stored_hub != facts.hub_url) {
    section.add({"HubNotConfigured", "The site uses another hub than this server's configuration names", stored_hub,
                 "Set the same hub on every server, restart, and check", "skerry site status" + facts.commands.flags});
  } else if (link != "connected") {
    section.add({"HubUnreachable", "The link to the hub has been down" + link_duration(stored, facts.now), link,
                 "Check hub-token, the hub and the network", curl_command(hub)});
  }
  section.summarize((section.state == State::kOk ? "connected to hub " : "not connected to hub ") + hub);
  return section;
}

}  // namespace

Section assess_uplink(const Facts& facts) {
  if (facts.role == Role::kAgent) return uplink_of_agent(facts);
  if (const std::string obstacle = api_obstacle(facts); !obstacle.empty()) return unchecked_section(obstacle);
  Section own = uplink_of_site(facts);
  if (facts.role != Role::kHub) return own;
  Section section = uplinks_of_sites(facts);
  if (own.state != State::kNotApplicable) section.summarize(own.summary);
  for (const Finding& finding : own.findings) section.add(finding, own.state);
  return section;
}

}  // namespace skerry::status
