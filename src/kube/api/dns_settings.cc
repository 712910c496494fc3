#include "kube/api/dns_settings.h"

#include <algorithm>

#include "kube/api/dns_one_label.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kMostDnsSettingsBytes = 128 << 10, kMostNameServers = 8;
using DnsWords = std::vector<std::string_view>;

Error wrong_dns(std::string why) { return {Reason::kBadRequest, std::move(why)}; }

DnsWords dns_words(std::string_view line) {
  DnsWords words;
  line = line.substr(0, line.find('#'));
  while (!(line = trim(line)).empty()) {
    words.push_back(line.substr(0, line.find_first_of(" \t")));
    line.remove_prefix(words.back().size());
  }
  return words;
}

Result<std::string> dns_name(std::string_view word, bool may_be_wild) {
  const std::string name = to_lower(word.ends_with('.') ? word.substr(0, word.size() - 1) : word);
  for (std::string_view label :
       split(std::string_view(name).substr(may_be_wild && name.starts_with("*.") ? 2 : 0), '.'))
    if (label.empty() || label.size() > 63 || name.size() > 253 ||
        label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != label.npos)
      return wrong_dns(in_quotes(word.substr(0, 260)) + " is no name");
  if (IpAddress::parse(name)) return wrong_dns(in_quotes(word) + " is an address, where a name belongs");
  return name;
}

Status add_name_servers(std::vector<NameServer>& servers, const DnsWords& words, size_t from) {
  for (size_t i = from; i < words.size(); ++i) {
    servers.push_back(TRY(NameServer::parse(words[i])));
    if (servers.back().port == 0) return wrong_dns(in_quotes(words[i]) + " has no port");
  }
  if (servers.size() > kMostNameServers) return wrong_dns("more than 8 servers");
  return {};
}

Status add_upstreams(DnsSettings& s, const DnsWords& words) { return add_name_servers(s.upstreams, words, 0); }

Status add_stub_domain(DnsSettings& s, const DnsWords& words) {
  if (words.size() < 2) return wrong_dns("a domain and its servers, please");
  const std::string domain = TRY(dns_name(words[0], false));
  return add_name_servers(s.stub_domains[domain], words, 1);
}

Status add_hosts(DnsSettings& s, const DnsWords& words) {
  const auto ip = IpAddress::parse(words[0]);
  if (!ip || words.size() < 2) return wrong_dns("an address and its names, please");
  for (size_t i = 1; i < words.size(); ++i) {
    const std::string name = TRY(dns_name(words[i], true));
    if (auto& has = s.hosts[name]; std::ranges::count(has, *ip) == 0) has.push_back(*ip);
    if (name[0] != '*' && !name.starts_with(kOneLabelPrefix)) s.names.emplace(*ip, name);
  }
  return {};
}

Status add_rewrite(DnsSettings& s, const DnsWords& words) {
  if (words.size() != 2) return wrong_dns("a name and the one it stands for, please");
  const std::string from = TRY(dns_name(words[0], true)), to = TRY(dns_name(words[1], true));
  if (to[0] == '*' && from[0] != '*') return wrong_dns("only a name with * can stand for one with *");
  if (from == to) return wrong_dns(in_quotes(from) + " stands for itself");
  if (!s.rewrites.emplace(from, to).second) return wrong_dns(in_quotes(from) + " is there twice");
  return {};
}

}  // namespace

Result<NameServer> NameServer::parse(std::string_view text) {
  if (auto ip = IpAddress::parse(text)) return NameServer{*ip};
  const size_t colon = text.rfind(':');
  std::string_view host = text.substr(0, colon);
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  const auto ip = IpAddress::parse(bracketed ? host.substr(1, host.size() - 2) : host);
  const int64_t port = colon == text.npos ? -1 : parse_int(text.substr(colon + 1)).value_or(-1);
  if (!ip || ip->is_v4() == bracketed || port < 0 || port > 65535)
    return wrong_dns(in_quotes(text.substr(0, 100)) + " is no address, with or without a port");
  return NameServer{*ip, static_cast<uint16_t>(port)};
}

Result<DnsSettings> DnsSettings::parse(const Json& data) {
  DnsSettings s;
  size_t bytes = 0;
  for (const auto& [key, value] : json::object_or_empty(data).items()) {
    const auto add = key == "upstreams"     ? add_upstreams
                     : key == "stubDomains" ? add_stub_domain
                     : key == "hosts"       ? add_hosts
                     : key == "rewrites"    ? add_rewrite
                                            : nullptr;
    if (add == nullptr || !value.is_string())
      return wrong_dns(in_quotes(key) + " is none of upstreams, stubDomains, hosts, rewrites");
    const std::string& text = value.get_ref<const std::string&>();
    if ((bytes += text.size()) > kMostDnsSettingsBytes) return wrong_dns("more than 128 KiB");
    int number = 0;
    for (std::string_view line : split(text, '\n')) {
      ++number;
      if (const DnsWords words = dns_words(line); !words.empty())
        if (Status added = add(s, words); !added)
          return wrong_dns(key + ", line " + std::to_string(number) + ": " + added.error().message);
    }
  }
  return s;
}

}  // namespace skerry::api
