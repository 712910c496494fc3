#include "kube/corefile/translate.h"

#include <algorithm>
#include <map>
#include <set>

#include "kube/api/dns_one_label.h"
#include "kube/api/dns_settings.h"
#include "kube/corefile/name_pattern.h"
#include "kube/corefile/syntax.h"
#include "kube/corefile/zone_file.h"
#include "lib/base/strings.h"

namespace skerry::corefile {
namespace {

using Names = std::vector<std::string>;

constexpr size_t kMaxWarnings = 10, kMaxZones = 64, kMaxInputBytes = 256 << 10, kMaxSteps = 200'000;

// Skerry's DNS does these anyway, or they do not change its answers.
constexpr std::string_view kImplied[] = {"errors", "cache",      "loop",    "reload",  "loadbalance", "ready",
                                         "health", "kubernetes", "bufsize", "minimal", "cancel"};
constexpr std::string_view kForwardTuning[] = {"policy",    "max_concurrent", "health_check",  "expire",
                                               "max_fails", "prefer_udp",     "tls_servername"};

// "example.org.", or a network that stands for its reverse zone: "10.1.0.0/16".
std::string zone_name(std::string_view text) {
  const auto range = IpRange::parse_v4(text);
  if (!range || text.find('/') == text.npos || range->bits % 8 != 0) return plain_name(text);
  std::string name = "in-addr.arpa";
  for (const char byte : range->address.bytes().substr(0, static_cast<size_t>(range->bits / 8)))
    name.insert(0, std::to_string(static_cast<uint8_t>(byte)) + ".");
  return name;
}

// The parts of `names` (each a name, "*.domain" or "*") that are in one of the zones. The root is never a result.
Names within(const Names& names, const Names& zones) {
  Names found;
  for (const std::string& name : names)
    for (const std::string& zone : zones) {
      if (name != "*" && !name.empty() && is_in_zone(name, zone)) found.push_back(name);
      else if (!zone.empty() && name.starts_with('*') && zone.ends_with(name.substr(1)))
        found.insert(found.end(), {zone, "*." + zone});
    }
  return found;
}

// The zones that a plugin serves: those of its arguments from `first` on, as far as its server block gets queries.
Names zones_of(const Directive& d, size_t first, size_t last, const Names& block_zones) {
  if (d.args.size() <= first) return block_zones;
  std::set<std::string> zones;
  for (size_t i = first; i < std::min({d.args.size(), last, kMaxZones}); ++i)
    for (const std::string& outer : block_zones) {
      const std::string inner = zone_name(d.args[i]);
      if (is_in_zone(inner, outer)) zones.insert(inner);
      else if (is_in_zone(outer, inner)) zones.insert(outer);
    }
  return {zones.begin(), zones.end()};
}

class Translator {
 public:
  Translator(const Json& custom, api::DnsSettings own) : custom_(custom), own_(std::move(own)) {}

  Status add_key(const std::string& key, std::string_view text) {
    key_ = key;
    const auto directives = parse_corefile(text);
    if (!directives) return Error(Reason::kBadRequest, key + ", " + directives.error().message);
    for (const Directive& d : *directives) {
      if (key.ends_with(".server")) add_server(d);
      else add_plugin(d, {""});
    }
    if (steps_ > kMaxSteps) return Error(Reason::kBadRequest, key + ": too many zones and records");
    return {};
  }

  Translation finish(const Json& own, const Names& unused_keys) {
    for (const std::string& key : unused_keys)
      if (!used_files_.contains(key)) add_warning(key + " is ignored: a key must end in .server or .override");
    Translation result{json::object_or_empty(own), std::move(warnings_)};
    for (const auto& [key, lines] : lines_) {
      const std::string before = json::str(result.data, key);
      result.data[key] = before.empty() ? lines : before + "\n" + lines;
    }
    return result;
  }

 private:
  void add_warning(std::string text) {
    if (warnings_.size() < kMaxWarnings && std::ranges::count(warnings_, text) == 0)
      warnings_.push_back(std::move(text));
  }
  void warn(const std::string& what) {
    add_warning(key_ + ", line " + std::to_string(line_) + ": " + what.substr(0, 400));
  }
  // Files and zones multiply each other, so the work is limited and not only the input.
  bool step(size_t count = 1) { return (steps_ += count) <= kMaxSteps; }

  void add_setting(const char* key, const std::string& line) {
    if (!step()) return;
    Json one;
    one[key] = line;
    const auto parsed = api::DnsSettings::parse(one);
    if (!parsed || line.find_first_of("#\n") != line.npos) return warn(in_quotes(line) + " is invalid and is ignored");
    lines_[key] += line + "\n";
  }
  bool is_own(const std::string& name) const { return own_.hosts.contains(name) || own_.rewrites.contains(name); }
  void add_host(const std::string& address, const std::string& name) {
    if (!is_own(name)) add_setting("hosts", address + " " + name);
  }
  // The key in the settings for a name that `pattern` matches. Pods append the host's search domain to outside names,
  // so a wildcard for one label of that domain must not match deeper names.
  std::string key_for(const NamePattern& pattern, const std::string& name) const {
    if (!pattern.one_label || name != pattern.name || is_own(name) || aliases_.contains(name)) return name;
    return std::string(api::kOneLabelPrefix) + name.substr(2);
  }
  // As in CoreDNS, the first rule for a name counts.
  void add_alias(const std::string& name, const std::string& target) {
    if (name == target || is_own(name) || !aliases_.insert(name).second) return;
    if (name.starts_with("*.") && target.starts_with("*.") && target.ends_with(name.substr(1)))
      return warn("a rewrite from " + name + " to a domain below it is not supported");
    add_setting("rewrites", name + " " + target);
  }
  // False: Skerry cannot serve a record of this type.
  bool add_record(const std::string& name, const ZoneRecord& record) {
    if (record.type == "a" || record.type == "aaaa") add_host(record.data, name);
    else if (record.type == "cname") add_alias(name, record.data);
    else return false;
    return true;
  }

  // k3s mounts the ConfigMap's keys in /etc/coredns/custom.
  std::string read_file(const std::string& path) {
    const std::string key = path.substr(path.rfind('/') + 1);
    if (!json::find(custom_, key).is_string()) warn("the file " + path + " is ignored: it is no key of this ConfigMap");
    used_files_.insert(key);
    const std::string text = json::str(custom_, key);
    return step(text.size() / 16) ? text : "";
  }

  void add_server(const Directive& server) {
    line_ = server.line;
    if (server.block.empty())
      return warn(in_quotes(server.args[0]) + " is ignored: a .server key has ZONE { ... } blocks");
    Names zones;
    for (const std::string& arg : server.args)
      for (std::string_view address : split(arg, ',')) {
        if (address.starts_with("dns://")) address.remove_prefix(6);
        if (address.ends_with(":53")) address.remove_suffix(3);
        if (address.find_first_of(":(") != address.npos)
          warn(in_quotes(address) + " is ignored: only zones on port 53 are served");
        else if (zones.size() == kMaxZones) warn("zones after the 64th of a block are ignored");
        else if (!address.empty()) zones.push_back(zone_name(address));
      }
    if (zones.empty()) return;
    for (const Directive& plugin : server.block) add_plugin(plugin, zones);
  }

  void add_plugin(const Directive& d, const Names& zones) {
    if (!step(zones.size() * d.args.size())) return;
    line_ = d.line;
    const std::string& name = d.args[0];
    if (name == "forward" || name == "proxy") add_forward(d, zones);
    else if (name == "hosts") add_hosts(d, zones);
    else if (name == "rewrite") add_rewrite(d, zones);
    else if (name == "template") add_template(d, zones);
    else if (name == "file" && d.args.size() > 1) add_file(d, zones);
    else if (std::ranges::count(kImplied, name) == 0) warn(in_quotes(name) + " has no equivalent and is ignored");
  }

  void add_forward(const Directive& d, const Names& block_zones) {
    if (d.args.size() < 3) return warn("forward needs a zone and servers, and is ignored");
    Names servers;
    for (size_t i = 2; i < d.args.size(); ++i) {
      const std::string server = d.args[i].substr(d.args[i].starts_with("dns://") ? 6 : 0);
      // The host's servers are the default, and 127.0.0.1 is CoreDNS itself.
      if (server == "/etc/resolv.conf" || server == "127.0.0.1" || server == "127.0.0.1:53") continue;
      if (api::NameServer::parse(server)) servers.push_back(server);
      else warn("the server " + in_quotes(server) + " is ignored: only plain DNS to an IP address is supported");
    }
    for (const Directive& option : d.block)
      if (std::ranges::count(kForwardTuning, option.args[0]) == 0)
        warn("the option " + in_quotes(option.args[0]) + " of forward has no equivalent and is ignored");
    if (servers.empty()) return;
    for (const std::string& zone : zones_of(d, 1, 2, block_zones)) {
      if (zone.empty() ? !own_.upstreams.empty() : own_.stub_domains.contains(zone)) continue;
      if (!forwarded_.insert(zone).second) continue;
      add_setting(zone.empty() ? "upstreams" : "stubDomains", (zone.empty() ? "" : zone + " ") + join(servers, " "));
    }
  }

  void add_hosts(const Directive& d, const Names& block_zones) {
    const Names zones = zones_of(d, 2, SIZE_MAX, block_zones);
    std::vector<Directive> entries;
    // People name a file that does not exist in order to give zones to inline entries.
    const bool has_file = d.args.size() > 1 && (d.block.empty() || d.args[1].starts_with('/'));
    if (has_file || (d.args.size() > 1 && custom_.contains(d.args[1])))
      entries = parse_corefile(read_file(d.args[1])).value_or(std::vector<Directive>());
    entries.insert(entries.end(), d.block.begin(), d.block.end());
    for (const Directive& entry : entries) {
      const std::string& first = entry.args[0];
      if (first == "fallthrough" || first == "ttl" || first == "reload" || first == "no_reverse") continue;
      for (size_t i = 1; i < entry.args.size() && step(zones.size()); ++i) {
        const std::string name = plain_name(entry.args[i]);
        if (std::ranges::any_of(zones, [&](auto& zone) { return is_in_zone(name, zone); })) add_host(first, name);
      }
    }
  }

  void add_rewrite(const Directive& d, const Names& zones) {
    Names args(d.args.begin() + 1, d.args.end());
    if (!args.empty() && (args[0] == "stop" || args[0] == "continue")) args.erase(args.begin());
    for (const Directive& line : d.block) args.insert(args.end(), line.args.begin(), line.args.end());
    // Skerry answers with a CNAME, so the answer needs no rewriting.
    args.erase(std::ranges::find(args, "answer"), args.end());
    if (args.size() == 3) args.insert(args.begin() + 1, "exact");
    if (args.size() != 4 || args[0] != "name") return warn("only rewrites of names are supported; this one is ignored");
    const std::string &kind = args[1], from = plain_name(args[2]);
    std::string to = plain_name(args[3]);
    std::vector<NamePattern> patterns;
    if (kind == "exact") {
      patterns = {{from}};
    } else if (kind == "regex") {
      patterns = patterns_of_regex(args[2]);
    } else if (kind == "suffix" || (kind == "substring" && from.find('.') != from.npos)) {
      if (from.starts_with('.')) patterns = {{"*" + from, "*"}};
      else patterns = {{from}, {"*." + from, "*."}};
      to = "{1}" + to;
    }
    if (patterns.empty()) return warn(unsupported_pattern(args[2]));
    for (const NamePattern& pattern : patterns) add_rewritten(pattern, to, zones);
  }

  void add_rewritten(const NamePattern& pattern, std::string to, const Names& zones) {
    if (!step(zones.size())) return;
    if (const size_t at = to.find("{1}"); at != to.npos) to.replace(at, 3, pattern.group);
    if (to.starts_with('.')) to.erase(0, 1);
    const size_t wildcard = to.rfind('*');
    if (to.find('{') != to.npos || (wildcard != to.npos && (wildcard != 0 || !to.starts_with("*."))))
      return warn("the rewrite to " + in_quotes(to) + " is ignored: only {1} as the first labels is supported");
    for (const std::string& name : within({pattern.name}, zones)) {
      // A zone below the pattern's domain fixes part of what the wildcard matches.
      const std::string matched = wildcard == 0 ? name.substr(0, name.size() + 1 - pattern.name.size()) : "";
      if (wildcard == 0) add_alias(name, matched + to.substr(1));
      else add_alias(key_for(pattern, name), to);
    }
  }

  void add_template(const Directive& d, const Names& block_zones) {
    std::vector<NamePattern> patterns;
    std::vector<ZoneRecord> records;
    for (const Directive& option : d.block)
      for (size_t i = 1; i < option.args.size(); ++i) {
        const std::string& arg = option.args[i];
        if (option.args[0] == "match") {
          const auto matched = patterns_of_regex(arg);
          if (matched.empty()) return warn(unsupported_pattern(arg));
          patterns.insert(patterns.end(), matched.begin(), matched.end());
        } else if (option.args[0] == "answer") {
          const size_t owner_end = arg.starts_with("{{") ? arg.find("}}") : 0;
          const std::string rest = arg.substr(std::min(arg.find(' ', owner_end), arg.size()));
          if (rest.find("{{") != rest.npos)
            return warn("a template with computed data is not supported and is ignored");
          for (ZoneRecord& record : parse_zone_file(rest, "")) records.push_back(std::move(record));
        }
      }
    if (patterns.empty()) patterns.push_back({"*"});
    const Names zones = zones_of(d, 3, SIZE_MAX, block_zones);
    if (!step(patterns.size() * zones.size())) return;
    Names names;
    for (const NamePattern& pattern : patterns)
      for (const std::string& name : within({pattern.name}, zones)) names.push_back(key_for(pattern, name));
    if (records.empty() || names.empty()) return warn("a template without a domain and an answer is ignored");
    for (const ZoneRecord& record : records)
      for (size_t i = 0; i < names.size() && step(); ++i)
        if (!add_record(names[i], record)) warn("only answers of type A, AAAA and CNAME are supported");
  }

  void add_file(const Directive& d, const Names& block_zones) {
    for (const std::string& zone : zones_of(d, 2, SIZE_MAX, block_zones))
      for (const ZoneRecord& record : parse_zone_file(read_file(d.args[1]), zone))
        if (record.type != "soa" && record.type != "ns" && is_in_zone(record.name, zone))
          if (!add_record(record.name, record))
            warn(d.args[1] + ": " + in_quotes(record.type) + " is ignored: only A, AAAA and CNAME are supported");
  }

  static std::string unsupported_pattern(const std::string& pattern) {
    return "the rule for " + in_quotes(pattern) + " is ignored: a pattern must match whole names or a whole domain";
  }

  const Json& custom_;
  const api::DnsSettings own_;
  std::string key_;  // being translated,
  int line_ = 0;     // at this line
  size_t steps_ = 0;
  std::map<std::string, std::string> lines_;  // by the key of skerry-dns
  std::set<std::string> aliases_, forwarded_, used_files_;
  Names warnings_;
};

}  // namespace

Result<Translation> translate(const Json& custom, const Json& own) {
  Translator translator(custom, TRY(api::DnsSettings::parse(own)));
  Names other_keys;
  size_t bytes = 0;
  for (const auto& [key, value] : json::object_or_empty(custom).items()) {
    const std::string text = json::str(custom, key);
    if ((bytes += text.size()) > kMaxInputBytes) return Error(Reason::kBadRequest, "more than 256 KiB");
    if (key.ends_with(".server") || key.ends_with(".override")) TRY(translator.add_key(key, text));
    else other_keys.push_back(key);
  }
  Translation result = translator.finish(own, other_keys);
  TRY(api::DnsSettings::parse(result.data));
  return result;
}

}  // namespace skerry::corefile
