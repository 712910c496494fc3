#include "lib/oci/registries_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <optional>

#include "lib/base/log.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"
#include "lib/http/proxy_rules.h"
#include "lib/json/yaml_scalar.h"
#include "lib/json/yaml_tree.h"
#include "lib/oci/rewrite.h"
#include "lib/os/file_version.h"
#include "lib/os/files.h"

namespace skerry::oci {
namespace {

constexpr size_t kMaxFile = 1 << 20, kMaxWarnings = 50;
constexpr size_t kMaxValues = 20000;  // with aliases expanded

using json::YamlNode;

// k3s ignores what it does not know, so a mistake affects only the entry that it is in.
class RegistriesReader {
 public:
  explicit RegistriesReader(std::string path) : path_(std::move(path)) {}

  Result<ParsedRegistries> read(const std::vector<YamlNode>& documents) {
    for (const YamlNode& root : documents) TRY(read_document(root));
    return std::move(out_);
  }

 private:
  struct Entry {
    const std::string& name;
    const YamlNode &key, &value;
  };

  Status read_document(const YamlNode& root) {
    if (!root.is_map()) return Error(Reason::kInvalid, at(root, "registries.yaml is a mapping"));
    for (const Entry& section : entries(root, "registries.yaml")) {
      if (section.name == "mirrors" && !section.value.is_null() && !section.value.is_map())
        return Error(Reason::kInvalid, at(section.key, "mirrors is a mapping"));
      if (section.name == "mirrors") read_hosts(section, out_.options.mirrors, &RegistriesReader::mirror_of);
      else if (section.name == "configs") read_hosts(section, out_.options.configs, &RegistriesReader::config_of);
      else if (section.name != "auths") unknown(section, {"mirrors", "configs"});
      else if (!section.value.children.empty()) warn(section.key, "auths has no effect; use configs.HOST.auth");
    }
    return {};
  }

  std::string at(const YamlNode& node, const std::string& what) const {
    return path_ + ":" + std::to_string(node.line) + ": " + what;
  }
  std::string warn(const YamlNode& node, const std::string& what) {
    std::string warning = at(node, what);
    if (out_.warnings.size() < kMaxWarnings) out_.warnings.push_back(warning);
    return warning;
  }
  std::string unknown(const Entry& entry, const std::vector<std::string_view>& names) {
    const std::string name = entry.name.substr(0, entry.name.find(':'));  // "password:secret" lacks a space
    return warn(entry.key, "unknown key " + in_quotes(name) + did_you_mean(name, names) + " is ignored");
  }

  // A later entry overrides an earlier one of the same name.
  std::vector<Entry> entries(const YamlNode& node, const std::string& what) {
    if (!node.is_null() && !node.is_map()) warn(node, what + " is a mapping");
    std::vector<Entry> out;
    std::set<std::string> seen;
    for (const auto& [key, value, merged] : json::entries_of(node)) {
      if (!merged && !seen.insert(key.text).second) warn(key, what + ": " + in_quotes(key.text) + " is given twice");
      out.push_back({key.text, key, value});
    }
    return out;
  }

  std::string text(const Entry& entry) {
    if (!entry.value.is_scalar()) warn(entry.key, entry.name + " is plain text");
    if (entry.value.tag == YamlNode::Tag::kUnknown)
      warn(entry.key, entry.name + ": put a value that starts with '!' in quotes");
    return entry.value.is_null() ? "" : entry.value.text;
  }

  bool flag(const Entry& entry) {
    const Json value = json::plain_scalar(entry.value.text);
    if (value.is_boolean()) return value.get<bool>();
    if (!entry.value.is_null()) warn(entry.key, entry.name + " is true or false");
    return false;
  }

  // A URL stands for its host. Any other path than the API's would name only a part of the registry.
  static std::optional<std::string> host_of_key(std::string key) {
    if (const size_t scheme = key.find("://"); scheme != key.npos) key.erase(0, scheme + 3);
    for (const std::string_view suffix : {"/", "/v2", "/v1"})
      if (key.ends_with(suffix)) key.erase(key.size() - suffix.size());
    if (key != "*" && (!is_host_and_port(key) || key.find('*') != key.npos)) return std::nullopt;
    return key == "index.docker.io" ? "docker.io" : key;
  }

  template <class T>
  void read_hosts(const Entry& section, std::map<std::string, T>& hosts,
                  T (RegistriesReader::*read_one)(const Entry&)) {
    for (const Entry& entry : entries(section.value, section.name)) {
      const auto host = host_of_key(entry.name);
      if (!host)
        warn(entry.key,
             in_quotes(http::without_credentials(entry.name)) + " is ignored: it is not HOST[:PORT] or \"*\"");
      else if (*host == entry.name || !hosts.contains(*host)) hosts[*host] = (this->*read_one)(entry);
    }
  }

  void add_endpoint(const YamlNode& node, RegistryMirror& mirror) {
    if (node.is_null()) return;
    const std::string endpoint(node.is_scalar() ? trim(node.text) : "");
    if (!node.is_scalar()) mirror.fault = warn(node, "endpoint is a list of plain text");
    else if (const auto url = parse_endpoint(endpoint)) mirror.endpoints.push_back(endpoint);
    else if (!endpoint.empty()) mirror.fault = warn(node, url.error().message);
  }

  void add_rewrite(const Entry& rule, RegistryMirror& mirror) {
    if (!rule.value.is_scalar() || rule.value.is_null()) warn(rule.key, "a rewrite is a pattern and plain text");
    else if (const auto tried = rewrite("", rule.name, ""); !tried) warn(rule.key, tried.error().message);
    else mirror.rewrites.emplace_back(rule.name, rule.value.text);
  }

  RegistryMirror mirror_of(const Entry& entry) {
    RegistryMirror mirror;
    const std::string what = "the mirror " + in_quotes(http::without_credentials(entry.name));
    if (!entry.value.is_null() && !entry.value.is_map()) mirror.fault = at(entry.key, what + " is a mapping");
    for (const Entry& field : entries(entry.value, what)) {
      if (field.name == "endpoint") {
        mirror.endpoints.clear();
        if (!field.value.is_list()) add_endpoint(field.value, mirror);
        else
          for (const auto& item : field.value.children) add_endpoint(item, mirror);
      } else if (field.name == "rewrite") {
        for (const Entry& rule : entries(field.value, "rewrite")) add_rewrite(rule, mirror);
      } else {
        mirror.fault = unknown(field, {"endpoint", "rewrite"});
      }
    }
    return mirror;
  }

  Credentials auth_of(const YamlNode& node) {
    Credentials auth;
    std::string both;
    for (const Entry& field : entries(node, "auth")) {
      if (field.name == "username") auth.username = text(field);
      else if (field.name == "password") auth.password = text(field);
      else if (field.name == "identity_token") auth.identity_token = text(field);
      else if (field.name == "token") warn(field.key, "token has no effect; use password or identity_token");
      else if (field.name != "auth") unknown(field, {"username", "password", "auth", "identity_token"});
      else if (const std::string packed = text(field); !packed.empty()) {
        both = base64_decode(packed).value_or("");
        if (both.find(':') == both.npos) warn(field.key, "auth is base64 of username:password");
      }
    }
    if (const size_t colon = both.find(':'); colon != both.npos) {
      if (auth.username.empty()) auth.username = both.substr(0, colon);
      if (auth.password.empty()) auth.password = both.substr(colon + 1);
    }
    return auth;
  }

  RegistryTls tls_of(const Entry& entry) {
    RegistryTls tls;
    tls.given = true;
    for (const Entry& field : entries(entry.value, "tls")) {
      if (field.name == "ca_file") tls.ca_file = text(field);
      else if (field.name == "cert_file") tls.cert_file = text(field);
      else if (field.name == "key_file") tls.key_file = text(field);
      else if (field.name != "insecure_skip_verify")
        unknown(field, {"ca_file", "cert_file", "key_file", "insecure_skip_verify"});
      else tls.insecure_skip_verify = flag(field);
    }
    if (tls.cert_file.empty() != tls.key_file.empty()) {
      warn(entry.key, "cert_file and key_file belong together; no client certificate is used");
      tls.cert_file = tls.key_file = "";
    }
    return tls;
  }

  RegistryConfig config_of(const Entry& entry) {
    RegistryConfig config;
    for (const Entry& field : entries(entry.value, "the config " + in_quotes(http::without_credentials(entry.name)))) {
      if (field.name == "auth") config.auth = auth_of(field.value);
      else if (field.name == "tls") config.tls = tls_of(field);
      else unknown(field, {"auth", "tls"});
    }
    return config;
  }

  const std::string path_;
  ParsedRegistries out_;
};

// Changes whenever the file does. Empty if there is no file.
std::string stamp_of_file(const std::string& path) { return os::file_version(path) + os::content_version(path); }

Result<ParsedRegistries> read_registries(const std::string& path) {
  return parse_registries(TRY(os::read_file(path, kMaxFile)), path);
}

}  // namespace

Result<ParsedRegistries> parse_registries(std::string_view text, const std::string& path) {
  const auto documents = json::read_all_yaml_trees(text, {.max_values = kMaxValues});
  if (!documents) return Error(Reason::kInvalid, json::with_path(path, documents.error()).message);
  return RegistriesReader(path).read(*documents);
}

Result<std::shared_ptr<const RegistryOptions>> RegistriesFile::current() {
  std::lock_guard lock(mutex_);
  const bool first = !known_ && broken_;
  if (const std::string stamp = stamp_of_file(path_); first || stamp != stamp_) {
    stamp_ = stamp;
    auto read = stamp.empty() ? ParsedRegistries() : read_registries(path_);
    if (read) {
      for (const std::string& warning : read->warnings) LOG_WARN("images", "registries: " << warning);
      auto options = std::make_shared<RegistryOptions>(base_);
      options->mirrors = std::move(read->options.mirrors);
      options->configs = std::move(read->options.configs);
      known_ = std::move(options);
      if (!first) LOG_INFO("images", "registries: " << path_ << (stamp.empty() ? " is gone" : " was read again"));
    } else {
      LOG_ERROR("images", "registries: " << read.error().message
                                         << (known_ ? "; the previous version stays in force"
                                                    : "; nothing is pulled until this is corrected"));
      broken_ = read.error();
    }
  }
  if (known_) return known_;
  return broken_.error();
}

}  // namespace skerry::oci
