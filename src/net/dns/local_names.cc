#include "net/dns/local_names.h"

#include <algorithm>
#include <string>

#include "kube/api/dns_one_label.h"
#include "lib/base/strings.h"

namespace skerry::dns {
namespace {

constexpr uint32_t kSettingsTtl = 5;
constexpr int kMostRewrites = 8;

// "a.b.c" -> "b.c"; "c" -> "".
std::string_view parent_of(std::string_view name) {
  const size_t dot = name.find('.');
  return dot == name.npos ? "" : name.substr(dot + 1);
}

// The answer of `hosts` or `rewrites` under this very key, for a name of which "*" stands for `wild`.
std::optional<Answer> answer_under(const std::string& key, std::string_view wild, const Question& q,
                                   const api::DnsSettings& settings) {
  Answer a;
  if (auto host = settings.hosts.find(key); host != settings.hosts.end()) {
    for (const IpAddress& ip : host->second)
      if (Record r = a_record(q.name, ip.str(), kSettingsTtl); q.type == r.type || q.type == kAny)
        a.answers.push_back(std::move(r));
    return a;
  }
  const auto rewrite = settings.rewrites.find(key);
  if (rewrite == settings.rewrites.end()) return std::nullopt;
  const std::string& to = rewrite->second;
  const std::string target = to[0] == '*' ? std::string(wild) + to.substr(1) : to;
  if (target == q.name) return std::nullopt;  // "*.example.org" stands for www.example.org
  if (encode_name(target).empty()) return Answer{.rcode = kNxDomain};
  a.answers.push_back(name_record(q.name, kCname, target, kSettingsTtl));
  if (q.type != kCname && q.type != kAny) a.goes_on_with = target;
  return a;
}

// The name itself counts before "*", and a longer domain before a shorter one.
std::optional<Answer> answer_of_settings(const Question& q, const api::DnsSettings& settings) {
  if (settings.hosts.empty() && settings.rewrites.empty()) return std::nullopt;
  if (auto a = answer_under(q.name, "*", q, settings)) return a;
  if (auto a = answer_under(std::string(api::kOneLabelPrefix).append(parent_of(q.name)), "", q, settings)) return a;
  for (std::string_view domain = parent_of(q.name); !domain.empty(); domain = parent_of(domain))
    if (auto a =
            answer_under("*." + std::string(domain), q.name.substr(0, q.name.size() - domain.size() - 1), q, settings))
      return a;
  if (auto name = settings.names.find(reversed_address(q.name)); name != settings.names.end() && q.type == kPtr)
    return Answer{.answers = {name_record(q.name, kPtr, name->second, kSettingsTtl)}};
  return std::nullopt;
}

// Domains that are reserved for private use, or that routers use for it.
bool is_in_private_domain(std::string_view name) {
  constexpr std::string_view kSuffixes[] = {".local", ".localdomain", ".internal", ".home.arpa", ".lan",
                                            ".home",  ".corp",        ".test",     ".example"};
  return std::ranges::any_of(kSuffixes, [&](std::string_view suffix) { return name.ends_with(suffix); });
}

}  // namespace

std::optional<NodeFallback> node_fallback(const Question& question, const std::vector<std::string>& search_domains,
                                          const Zone& zone) {
  std::optional<Answer> answer = zone.resolve_node(question);
  if (!answer) return std::nullopt;
  bool looks_expanded = false;
  for (const std::string& domain : search_domains) {
    if (parent_of(question.name) == to_lower(domain)) return NodeFallback{std::move(*answer), true};
    looks_expanded |= question.name.ends_with("." + to_lower(domain));
  }
  // Pods ask for "bank.com.lan" before "bank.com".
  if (looks_expanded) return std::nullopt;
  return NodeFallback{std::move(*answer), is_in_private_domain(question.name)};
}

std::optional<Answer> answer_locally(const Question& question, const api::DnsSettings& settings, const Zone& zone) {
  if (question.cls != 1 || question.type == kAxfr || question.type == kIxfr)
    return Answer{.rcode = kRefused, .authoritative = false};
  std::optional<Answer> all;
  Question q = question;
  for (int step = 0; step <= kMostRewrites; ++step) {
    std::optional<Answer> next = answer_of_settings(q, settings);
    if (!next) next = zone.resolve(q);
    if (!next) return all;
    if (all) next->answers.insert(next->answers.begin(), all->answers.begin(), all->answers.end());
    all = std::move(next);
    if (all->goes_on_with.empty()) return all;
    q.name = all->goes_on_with;
  }
  return Answer{.rcode = kServFail, .authoritative = false};  // a circle
}

const std::vector<api::NameServer>& servers_for(std::string_view name, const api::DnsSettings& settings) {
  for (; !name.empty(); name = parent_of(name))
    if (auto stub = settings.stub_domains.find(name); stub != settings.stub_domains.end()) return stub->second;
  return settings.upstreams;
}

SearchExpansion classify_expansion(std::string_view name, const std::vector<std::string>& search_domains,
                                   const api::DnsSettings& settings, const Zone& zone) {
  for (const std::string& domain : search_domains) {
    if (!name.ends_with("." + to_lower(domain))) continue;
    const Question asked{std::string(name.substr(0, name.size() - domain.size() - 1)), kA};
    if (asked.name.ends_with(".svc." + zone.domain()) || asked.name.ends_with(".pod." + zone.domain()))
      return SearchExpansion::kOfClusterName;
    const bool has_own_servers = &servers_for(asked.name, settings) != &servers_for(name, settings);
    if (answer_of_settings(asked, settings) || (has_own_servers && &servers_for(name, settings) == &settings.upstreams))
      return SearchExpansion::kOfLocalName;
    if (const auto node = node_fallback(asked, search_domains, zone);
        node && (node->is_private || parent_of(asked.name).empty()))
      return SearchExpansion::kOfLocalName;
  }
  // The search domain may be one of the pod's dnsConfig, or one that the host had when the pod started.
  const bool has_cluster_name = name.find(".svc." + zone.domain() + ".") != name.npos;
  return has_cluster_name ? SearchExpansion::kOfLocalName : SearchExpansion::kNone;
}

}  // namespace skerry::dns
