#include "delivery/fleet/layout/declarations.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/time_zone.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMaxMachinesOfSite = 1000, kMaxSettingsBytes = 8 << 10;

Error bad_declaration(const std::string& why) { return {Reason::kInvalid, why}; }

// Empty unless it has exactly so many.
std::string hex_digits_in(std::string_view text, size_t count) {
  std::string digits = to_lower(text);
  std::erase_if(digits, [](char c) { return c == ':' || c == '-' || c == '.' || c == ' '; });
  return digits.size() == count && digits.find_first_not_of("0123456789abcdef") == std::string::npos ? digits : "";
}

// The machines check names and values, because they may run a later version than the hub.
Status check_declared_settings(const Json& settings) {
  if (json::dump(settings).size() > kMaxSettingsBytes) return bad_declaration("settings must not exceed 8 KiB");
  for (const auto& item : json::object_or_empty(settings).items()) {
    if (!is_dns_label(item.key())) return bad_declaration(in_quotes(item.key()) + " is not the name of a setting");
    if (item.value().is_object())
      return bad_declaration("the setting " + item.key() + " must be a value or a list, not a map");
    if (json::dump(item.value()).find("${") != std::string::npos)
      return bad_declaration("the setting " + item.key() + " has a variable, which settings do not support");
  }
  return {};
}

Result<DeclaredMachine> declared_machine(const Json& entry) {
  const std::string role = json::str(entry, "role", "server");
  DeclaredMachine machine{.name = json::str(entry, "name"),
                          .is_server = role == "server",
                          .serial = canonical_serial(json::str(entry, "serial")),
                          .mac = canonical_mac(json::str(entry, "mac")),
                          .tpm = hex_digits_in(json::str(entry, "tpm"), 64),
                          .fingerprint = hex_digits_in(json::str(entry, "fingerprint"), 32),
                          .settings = json::find(entry, "settings")};
  const auto must_be = [&](const char* field, const std::string& what) {
    return bad_declaration(field + (" must be " + what) + ", not " + in_quotes(json::str(entry, field)));
  };
  if (!is_dns_label(machine.name)) return must_be("name", "at most 63 of a-z, 0-9 and '-'");
  if (role != "server" && role != "agent") return must_be("role", "server or agent");
  if (entry.contains("serial") && (machine.serial.empty() || std::ranges::any_of(machine.serial, [](unsigned char c) {
                                     return c < ' ' || c > '~';
                                   })))
    return must_be("serial", "a serial number in ASCII");
  if (entry.contains("mac") && machine.mac.empty()) return must_be("mac", "one MAC address");
  if (entry.contains("tpm") && machine.tpm.empty()) return must_be("tpm", "64 hexadecimal digits");
  if (entry.contains("fingerprint") && machine.fingerprint.empty())
    return must_be("fingerprint", "32 hexadecimal digits");
  TRY(check_declared_settings(machine.settings));
  return machine;
}

std::vector<std::string> identifiers_of(const DeclaredMachine& machine) {
  std::vector<std::string> all{"serial " + machine.serial, "mac " + machine.mac, "tpm " + machine.tpm,
                               "fingerprint " + machine.fingerprint};
  std::erase_if(all, [](const std::string& one) { return one.ends_with(' '); });
  return all;
}

Status add_declared_labels(DeclaredSite& site, const Json& labels) {
  for (const auto& label : json::object_or_empty(labels).items()) {
    if (!is_qualified_name(label.key())) return bad_declaration(in_quotes(label.key()) + " is not a valid label key");
    if (!label.value().is_string()) return bad_declaration("put the value of the label " + label.key() + " in quotes");
    const std::string value = label.value();
    if (!is_label_value(value))
      return bad_declaration("the label " + label.key() +
                             " must be at most 63 ASCII letters, digits and inner '-', '_' or '.', not " +
                             in_quotes(value));
    if (const std::string& first = site.labels.emplace(label.key(), value).first->second; first != value)
      return bad_declaration("this site's label " + label.key() + " is already " + in_quotes(first));
  }
  return {};
}

}  // namespace

std::string canonical_serial(std::string_view text) {
  std::string serial = to_lower(trim(text));
  if (serial.find_first_not_of("0123456789") == std::string::npos) serial.erase(0, serial.find_first_not_of('0'));
  return serial;
}

std::string canonical_mac(std::string_view text) {
  std::string mac = hex_digits_in(text, 12);
  for (size_t at = 2; at < mac.size(); at += 3) mac.insert(at, ":");
  return mac;
}

api::Labels undeclared_labels(const api::Labels& labels, const Json& spec) {
  std::map<std::string, std::string> own(labels.begin(), labels.end());
  for (const auto& declared : json::object_or_empty(json::find(spec, "declaredLabels")).items()) {
    own.erase(declared.key());
    if (declared.value().contains("replaces")) own[declared.key()] = json::str(declared.value(), "replaces");
  }
  return {own.begin(), own.end()};
}

std::string DeclaredMachine::identifiers() const { return join(identifiers_of(*this), ", "); }

Status Declarations::add_site(const std::string& name, const Json& entry) {
  if (!is_dns_label(name))
    return bad_declaration("a site's name must be at most 63 of a-z, 0-9 and '-', not " + in_quotes(name));
  DeclaredSite& declared = sites[name];
  TRY(add_declared_labels(declared, json::find(entry, "labels")));
  if (const std::string zone = json::str(entry, "timeZone"); !zone.empty()) {
    if (!is_time_zone(zone))
      return bad_declaration("timeZone must be a time zone such as Europe/Oslo, not " + in_quotes(zone));
    if (!declared.time_zone.empty() && declared.time_zone != zone)
      return bad_declaration("this site's time zone is already " + declared.time_zone);
    declared.time_zone = zone;
  }
  if (entry.contains("settings")) declared.settings = entry["settings"];
  TRY(check_declared_settings(declared.settings));
  for (const Json& one : json::list_of(entry, "machines")) {
    DeclaredMachine added = TRY(declared_machine(one));
    const std::string place = name + "/" + added.name;
    if (machine(name, added.name) != nullptr)
      return bad_declaration(place + " is declared twice. Give each machine of a site its own name");
    if (declared.machines.size() == kMaxMachinesOfSite)
      return bad_declaration("a site can have at most 1,000 machines");
    for (const std::string& identifier : identifiers_of(added))
      if (const auto [owner, is_new] = owners.emplace(identifier, place); !is_new)
        return bad_declaration("the " + identifier + " is already that of " + owner->second);
    declared.machines.push_back(std::move(added));
  }
  return {};
}

Status Declarations::add_group(api::LabelSelector selector, const Json& settings) {
  TRY(check_declared_settings(settings));
  if (!settings.empty()) groups.push_back({std::move(selector), settings});
  return {};
}

const DeclaredSite* Declarations::site(const std::string& name) const {
  const auto found = sites.find(name);
  return found == sites.end() ? nullptr : &found->second;
}

const DeclaredMachine* Declarations::machine(const std::string& site_name, const std::string& name) const {
  const DeclaredSite* declared = site(site_name);
  if (declared == nullptr) return nullptr;
  const auto found = std::ranges::find(declared->machines, name, &DeclaredMachine::name);
  return found == declared->machines.end() ? nullptr : &*found;
}

SiteProfile Declarations::with_labels(SiteProfile profile) const {
  const DeclaredSite* declared = site(profile.name);
  if (declared == nullptr && !profile.undeclared_labels) return profile;
  std::map<std::string, std::string> labels;
  if (declared != nullptr) labels = declared->labels;
  const api::Labels& own = profile.undeclared_labels ? *profile.undeclared_labels : profile.labels;
  labels.insert(own.begin(), own.end());
  // A dropped or renamed row must not uninstall its applications.
  if (declared == nullptr && profile.keeps_labels) labels.insert(profile.labels.begin(), profile.labels.end());
  profile.labels.assign(labels.begin(), labels.end());
  return profile;
}

Json Declarations::node_settings(const SiteProfile& profile) const {
  Json common, spec;
  for (const Group& group : groups)
    if (group.sites.matches(profile.labels)) common.merge_patch(group.settings);
  if (const DeclaredSite* declared = site(profile.name)) {
    if (!declared->settings.empty()) common.merge_patch(declared->settings);
    for (const DeclaredMachine& one : declared->machines)
      if (!one.settings.empty()) (spec["nodes"][one.name] = common).merge_patch(one.settings);
  }
  if (!common.empty()) spec["settings"] = std::move(common);
  return spec;
}

}  // namespace skerry::fleet
