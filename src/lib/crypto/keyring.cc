#include "lib/crypto/keyring.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::crypt {
namespace {

constexpr std::string_view kRegistry = "/registry/", kMark = "k8s:enc:";
constexpr std::string_view kHeartbeats[] = {"nodes", "leases.coordination.k8s.io"};
constexpr Method kMethods[] = {Method::kNone, Method::kAesGcm, Method::kAesCbc, Method::kSecretBox};

Error wrong(const std::string& where, const std::string& what) { return {Reason::kBadRequest, where + ": " + what}; }

bool is_heartbeat(std::string_view resource) {
  return std::find(std::begin(kHeartbeats), std::end(kHeartbeats), resource) != std::end(kHeartbeats);
}

std::string mark_of(const Key& key) {
  return std::string(kMark) + std::string(method_name(key.method)) + ":v1:" + key.name + ":";
}

// "/registry/deployments.apps/ns/x" -> "deployments.apps"
std::string_view resource_of(std::string_view path) {
  if (!path.starts_with(kRegistry)) return {};
  path.remove_prefix(kRegistry.size());
  return path.substr(0, path.find('/'));
}

bool names(const std::string& pattern, std::string_view resource) {
  if (pattern == resource || pattern == "*.*") return true;
  const size_t dot = resource.find('.');
  const std::string_view group = dot == std::string_view::npos ? "" : resource.substr(dot + 1);
  return pattern.starts_with("*.") && std::string_view(pattern).substr(2) == group;
}

Result<Key> read_key(const Json& value, Method method, const std::string& where) {
  Key key{method, json::str(value, "name"), ""};
  if (key.name.empty()) return wrong(where + ".name", "it is missing");
  if (key.name.find(':') != std::string::npos) return wrong(where + ".name", "it has a ':'");
  auto secret = base64_decode(json::str(value, "secret"));
  if (!secret) return wrong(where + ".secret", "it has to be in base64");
  if (!fits_method(method, secret->size()))
    return wrong(where + ".secret", "a key of " + std::to_string(secret->size()) + " bytes does not fit " +
                                        std::string(method_name(method)));
  key.secret = std::move(*secret);
  return key;
}

// One element of `providers`.
Status read_provider(const Json& value, const std::string& where, std::vector<Key>& keys) {
  if (!value.is_object() || value.size() != 1)
    return wrong(where, "it has to have one of identity, aesgcm, aescbc and secretbox");
  const std::string name = value.begin().key();
  const auto method =
      std::find_if(std::begin(kMethods), std::end(kMethods), [&](Method m) { return method_name(m) == name; });
  if (method == std::end(kMethods)) return wrong(where, in_quotes(name) + " is not there; use aesgcm");
  if (*method == Method::kNone) {
    keys.push_back({});
    return {};
  }
  const Json& list = json::list_of(value.begin().value(), "keys");
  if (list.empty()) return wrong(where + "." + name + ".keys", "there has to be one");
  for (size_t i = 0; i < list.size(); ++i)
    keys.push_back(TRY(read_key(list[i], *method, where + "." + name + ".keys[" + std::to_string(i) + "]")));
  return {};
}

Result<Rule> read_rule(const Json& value, const std::string& where) {
  Rule rule;
  rule.resources = json::strings(json::find(value, "resources"));
  if (rule.resources.empty()) return wrong(where + ".resources", "there has to be one");
  for (const std::string& resource : rule.resources) {
    if (resource == "*" || split(resource, '/').size() > 1)
      return wrong(where + ".resources", in_quotes(resource) + " is no resource; *.* are all of them");
    if (is_heartbeat(resource))
      return wrong(where + ".resources",
                   resource + " are written all the time and hold no secret: they stay as they are");
  }
  const Json& providers = json::list_of(value, "providers");
  if (providers.empty()) return wrong(where + ".providers", "there has to be one");
  for (size_t i = 0; i < providers.size(); ++i)
    TRY(read_provider(providers[i], where + ".providers[" + std::to_string(i) + "]", rule.keys));
  return rule;
}

}  // namespace

Result<Keyring> Keyring::parse(std::string_view text) {
  const Json value = TRY(json::parse_yaml(text));
  if (json::str(value, "apiVersion") != "apiserver.config.k8s.io/v1" ||
      json::str(value, "kind") != "EncryptionConfiguration")
    return Error(Reason::kBadRequest,
                 "it has to be of apiVersion apiserver.config.k8s.io/v1 and kind EncryptionConfiguration");
  const Json& list = json::list_of(value, "resources");
  if (list.empty()) return wrong("resources", "there has to be one");
  // text() could not write such a name again, and values are sealed with the name of their key.
  if (json::parse_json(json::dump(list)).value_or(Json()) != list) return wrong("resources", "it is not UTF-8 text");
  std::vector<Rule> rules;
  for (size_t i = 0; i < list.size(); ++i)
    rules.push_back(TRY(read_rule(list[i], "resources[" + std::to_string(i) + "]")));
  // One name for two keys: nobody could tell which one a value needs.
  std::vector<const Key*> all;
  for (const Rule& rule : rules)
    for (const Key& key : rule.keys) {
      for (const Key* other : all)
        if (key.method == other->method && key.name == other->name && key.secret != other->secret)
          return wrong("resources", "two keys are called " + in_quotes(key.name));
      all.push_back(&key);
    }
  return Keyring(std::move(rules));
}

std::string Keyring::text() const {
  Json list = Json::array();
  for (const Rule& rule : rules_) {
    Json providers = Json::array();
    for (const Key& key : rule.keys) {
      const std::string method(method_name(key.method));
      if (key.method == Method::kNone) {
        providers.push_back({{method, Json::object()}});
        continue;
      }
      if (providers.empty() || !providers.back().contains(method))
        providers.push_back({{method, {{"keys", Json::array()}}}});
      providers.back()[method]["keys"].push_back({{"name", key.name}, {"secret", base64_encode(key.secret)}});
    }
    list.push_back({{"resources", rule.resources}, {"providers", std::move(providers)}});
  }
  return Json{{"apiVersion", "apiserver.config.k8s.io/v1"}, {"kind", "EncryptionConfiguration"}, {"resources", list}}
             .dump(2) +
         "\n";
}

bool Keyring::is_sealed(std::string_view value) { return value.starts_with(kMark); }

const Rule* Keyring::rule_for(std::string_view path) const {
  const std::string_view resource = resource_of(path);
  if (resource.empty() || is_heartbeat(resource)) return nullptr;
  for (const Rule& rule : rules_)
    for (const std::string& pattern : rule.resources)
      if (names(pattern, resource)) return &rule;
  return nullptr;
}

const Key* Keyring::key_for(std::string_view path) const {
  const Rule* rule = rule_for(path);
  return rule != nullptr && rule->keys[0].method != Method::kNone ? &rule->keys[0] : nullptr;
}

bool Keyring::is_stale(std::string_view path, std::string_view value) const {
  if (rule_for(path) == nullptr) return false;
  const Key* key = key_for(path);
  return key != nullptr ? !value.starts_with(mark_of(*key)) : is_sealed(value);
}

Result<std::string> Keyring::seal(const Key& key, std::string_view path, std::string_view text, Random& random) const {
  return mark_of(key) + TRY(crypt::seal(key.method, key.secret, path, text, random));
}

const Key* Keyring::find(Method method, std::string_view name) const {
  for (const Rule& rule : rules_)
    for (const Key& key : rule.keys)
      if (key.method == method && key.name == name) return &key;
  return nullptr;
}

Result<std::string> Keyring::unseal(std::string_view path, std::string_view value) const {
  const Error unknown(Reason::kServiceUnavailable, std::string(path) + " is encrypted in a way that is not known here");
  if (!is_sealed(value)) return unknown;
  // "k8s:enc:aesgcm:v1:name:..."
  std::string_view rest = value.substr(kMark.size());
  std::string_view parts[3];
  for (std::string_view& part : parts) {
    const size_t colon = rest.find(':');
    if (colon == std::string_view::npos) return unknown;
    part = rest.substr(0, colon);
    rest.remove_prefix(colon + 1);
  }
  const auto method =
      std::find_if(std::begin(kMethods) + 1, std::end(kMethods), [&](Method m) { return method_name(m) == parts[0]; });
  if (method == std::end(kMethods) || parts[1] != "v1") return unknown;
  const std::string named = std::string(parts[0]) + " key " + in_quotes(parts[2]);
  const Key* key = find(*method, parts[2]);
  if (key == nullptr)
    return Error(Reason::kServiceUnavailable,
                 std::string(path) + " is encrypted with the " + named + ", which is missing");
  auto text = crypt::unseal(key->method, key->secret, path, rest);
  if (!text)
    return Error(Reason::kServiceUnavailable,
                 std::string(path) + " is encrypted, and the " + named + " that is here does not open it");
  return text;
}

std::vector<std::string> Keyring::prefixes() const {
  std::vector<std::string> out;
  for (const Rule& rule : rules_)
    for (const std::string& pattern : rule.resources) {
      if (pattern.starts_with("*")) return {std::string(kRegistry)};
      std::string prefix = std::string(kRegistry) + pattern + "/";
      if (std::find(out.begin(), out.end(), prefix) == out.end()) out.push_back(std::move(prefix));
    }
  return out;
}

}  // namespace skerry::crypt
