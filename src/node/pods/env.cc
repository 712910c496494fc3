#include "node/pods/env.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/base/user_text.h"
#include "node/pods/env_file.h"

namespace skerry::agent {
namespace {

void set(Environment& environment, std::string name, std::string value) {
  for (auto& [n, v] : environment)
    if (n == name) {
      v = std::move(value);
      return;
    }
  environment.emplace_back(std::move(name), std::move(value));
}

// `data` (and for ConfigMaps `binaryData`) of an object as text.
std::optional<std::string> value_of(const Json& object, bool secret, const std::string& key) {
  const Json& v = json::find(object, {"data", key});
  if (v.is_string()) return secret ? base64_decode(v.get_ref<const std::string&>()) : v.get<std::string>();
  return std::nullopt;
}

Result<std::optional<api::ObjectPtr>> look_up(const Lookup& lookup, const Reference& reference, bool optional) {
  auto object = lookup(reference);
  if (object) return std::optional(*object);
  if (optional && object.error().is(Reason::kNotFound)) return std::optional<api::ObjectPtr>();
  return object.error();
}

Result<std::optional<std::string>> from_key(const Json& pod, const Json& ref, bool secret, const Lookup& lookup) {
  const std::string ns = json::str(pod, {"metadata", "namespace"}), name = json::str(ref, "name"),
                    key = json::str(ref, "key");
  const bool optional = json::boolean(ref, "optional");
  auto object = TRY(look_up(lookup, {secret ? api::kSecrets : api::kConfigMaps, ns, name}, optional));
  if (!object) return std::optional<std::string>();
  auto value = value_of((*object)->json(), secret, key);
  if (!value && !optional)
    return Error(Reason::kNotFound,
                 "couldn't find key " + key + " in " + (secret ? "Secret " : "ConfigMap ") + ns + "/" + name);
  return value;
}

// As in kubelet, an empty value counts as missing.
Result<std::optional<std::string>> from_env_file(const Json& ref, const std::map<std::string, std::string>& volumes) {
  const std::string name = json::str(ref, "volumeName"), path = json::str(ref, "path"), key = json::str(ref, "key");
  const bool optional = json::boolean(ref, "optional");
  const auto volume = volumes.find(name);
  if (volume == volumes.end())
    return Error(Reason::kInvalid, "cannot find the volume " + in_quotes(name) + " referenced by FileKeyRef");
  const auto text = read_env_file(volume->second, path);
  if (!text && optional && text.error().is(Reason::kNotFound)) return std::optional<std::string>();
  auto value = text ? find_in_env_file(*text, key) : text;
  if (!value)
    return Error(Reason::kInvalid, "couldn't parse env file " + in_quotes(path) + ": " + value.error().message);
  if (!value->empty()) return std::optional(std::move(*value));
  if (optional) return std::optional<std::string>();
  return Error(Reason::kNotFound,
               "environment variable key " + in_quotes(key) + " not found in file " + in_quotes(path));
}

Status add_env_from(const Json& pod, const Json& source, const Lookup& lookup, Environment& out) {
  const std::string ns = json::str(pod, {"metadata", "namespace"}), prefix = json::str(source, "prefix");
  for (bool secret : {false, true}) {
    const Json& ref = json::find(source, secret ? "secretRef" : "configMapRef");
    if (!ref.is_object()) continue;
    auto object = TRY(look_up(lookup, {secret ? api::kSecrets : api::kConfigMaps, ns, json::str(ref, "name")},
                              json::boolean(ref, "optional")));
    if (!object) continue;
    Json value = (*object)->json();
    for (auto& [key, text] : json::object_or_empty(json::find(value, "data")).items())
      if (auto v = value_of(value, secret, key)) set(out, prefix + key, std::move(*v));
  }
  return {};
}

}  // namespace

const std::string* find_variable(const Environment& environment, std::string_view name) {
  for (auto& [n, v] : environment)
    if (n == name) return &v;
  return nullptr;
}

std::string expand(std::string_view text, const std::function<const std::string*(std::string_view)>& lookup) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '$' || i + 1 >= text.size()) {
      out += text[i];
      continue;
    }
    char next = text[++i];
    if (next == '$') {
      out += '$';
    } else if (next == '(') {
      auto end = text.find(')', i);
      if (end == std::string_view::npos) {
        out += "$(";
        continue;
      }
      std::string_view name = text.substr(i + 1, end - i - 1);
      if (auto value = lookup(name)) out += *value;
      else out.append("$(").append(name).append(")");
      i = end;
    } else {
      out += '$';
      out += next;
    }
  }
  return out;
}

std::vector<std::string> altered_variables(const Environment& environment) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : environment) {
    const char* problem = nullptr;
    if (value.find('\0') != std::string::npos) problem = "has a NUL byte, which a variable cannot hold";
    else if (find_invalid_utf8(value) != std::string::npos)
      problem = "has bytes that are not UTF-8, which are replaced";
    if (problem)
      warnings.push_back("The value of " + name + " " + problem + ". Mount binary data as a file, or encode it.");
  }
  return warnings;
}

void add_service_variables(const Json& service, Environment& out) {
  const std::string ip = json::str(service, {"spec", "clusterIP"});
  const Json& ports = json::array_or_empty(json::find(service, {"spec", "ports"}));
  if (ip.empty() || ip == "None" || ports.empty()) return;
  std::string base = json::str(service, {"metadata", "name"});
  auto upper = [](std::string s) {
    for (auto& c : s) c = c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
    return s;
  };
  base = upper(base);
  const std::string host = url_host(ip);
  auto port_of = [](const Json& p) { return std::to_string(json::integer(p, "port")); };
  set(out, base + "_SERVICE_HOST", ip);
  set(out, base + "_SERVICE_PORT", port_of(ports[0]));
  for (auto& p : ports)
    if (auto name = json::str(p, "name"); !name.empty()) set(out, base + "_SERVICE_PORT_" + upper(name), port_of(p));
  bool first = true;
  for (auto& p : ports) {
    const std::string protocol = json::str(p, "protocol", "TCP"), lower = to_lower(protocol);
    const std::string url = lower + "://" + host + ":" + port_of(p);
    if (first) set(out, base + "_PORT", url);
    first = false;
    const std::string prefix = base + "_PORT_" + port_of(p) + "_" + protocol;
    set(out, prefix, url);
    set(out, prefix + "_PROTO", lower);
    set(out, prefix + "_PORT", port_of(p));
    set(out, prefix + "_ADDR", ip);
  }
}

Result<Environment> make_environment(const Json& pod, const Json& container, const PodFacts& facts,
                                     const Lookup& lookup, const std::vector<Json>& services,
                                     const std::map<std::string, std::string>& volumes) {
  Environment of_services, mine;
  for (auto& s : services) add_service_variables(s, of_services);
  for (auto& source : json::array_or_empty(json::find(container, "envFrom")))
    TRY(add_env_from(pod, source, lookup, mine));
  auto known = [&](std::string_view name) {
    auto v = find_variable(mine, name);
    return v ? v : find_variable(of_services, name);
  };
  for (auto& e : json::array_or_empty(json::find(container, "env"))) {
    const std::string name = json::str(e, "name");
    const Json& from = json::find(e, "valueFrom");
    if (!from.is_object()) {
      set(mine, name, expand(json::str(e, "value"), known));
    } else if (const Json& field = json::find(from, "fieldRef"); field.is_object()) {
      set(mine, name, TRY(downward_field(pod, json::str(field, "fieldPath"), facts)));
    } else if (const Json& resource = json::find(from, "resourceFieldRef"); resource.is_object()) {
      set(mine, name, TRY(downward_resource(pod, resource, json::str(container, "name"), facts)));
    } else if (const Json& cm = json::find(from, "configMapKeyRef"); cm.is_object()) {
      if (auto v = TRY(from_key(pod, cm, false, lookup))) set(mine, name, std::move(*v));
    } else if (const Json& secret = json::find(from, "secretKeyRef"); secret.is_object()) {
      if (auto v = TRY(from_key(pod, secret, true, lookup))) set(mine, name, std::move(*v));
    } else if (const Json& file = json::find(from, "fileKeyRef"); file.is_object()) {
      if (auto v = TRY(from_env_file(file, volumes))) set(mine, name, std::move(*v));
    } else {
      return Error(Reason::kNotImplemented, "variable " + name + ": this kind of valueFrom is not supported yet");
    }
  }
  for (auto& [name, value] : of_services)
    if (!find_variable(mine, name)) mine.emplace_back(std::move(name), std::move(value));
  return mine;
}

}  // namespace skerry::agent
