#include "oci/registries_file.h"

#include <sys/stat.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <optional>

#include "base/log.h"
#include "base/similar.h"
#include "base/strings.h"
#include "http/proxy_rules.h"
#include "oci/rewrite.h"
#include "os/files.h"

namespace skerry::oci {
namespace {

constexpr size_t kMaxFile = 1 << 20, kMaxWarnings = 50;
constexpr size_t kMaxValues = 20000;  // with aliases expanded
constexpr int kMaxMergeDepth = 8;

// k3s ignores what it does not know, so a mistake affects only the entry that it is in.
class RegistriesReader {
 public:
  explicit RegistriesReader(std::string path) : path_(std::move(path)) {}

  Result<ParsedRegistries> read(const YAML::Node& root) {
    if (root.IsDefined() && !root.IsNull() && !root.IsMap())
      return Error(Reason::kInvalid, at(root, "registries.yaml is a mapping"));
    for (const Entry& section : entries(root, "registries.yaml")) {
      if (section.name == "mirrors" && !section.value.IsNull() && !section.value.IsMap())
        return Error(Reason::kInvalid, at(section.key, "mirrors is a mapping"));
      if (section.name == "mirrors") read_hosts(section, out_.options.mirrors, &RegistriesReader::mirror_of);
      else if (section.name == "configs") read_hosts(section, out_.options.configs, &RegistriesReader::config_of);
      else if (section.name != "auths") unknown(section, {"mirrors", "configs"});
      else if (section.value.size() > 0) warn(section.key, "auths has no effect; use configs.HOST.auth");
    }
    if (values_ > kMaxValues)
      return Error(Reason::kInvalid, at(root, "the file has more than " + std::to_string(kMaxValues) + " values"));
    return std::move(out_);
  }

 private:
  struct Entry {
    std::string name;
    YAML::Node key, value;
  };

  std::string at(const YAML::Node& node, const std::string& what) const {
    return path_ + ":" + std::to_string(node.Mark().line + 1) + ": " + what;
  }
  std::string warn(const YAML::Node& node, const std::string& what) {
    std::string warning = at(node, what);
    if (out_.warnings.size() < kMaxWarnings) out_.warnings.push_back(warning);
    return warning;
  }
  std::string unknown(const Entry& entry, const std::vector<std::string_view>& names) {
    const std::string name = entry.name.substr(0, entry.name.find(':'));  // "password:secret" lacks a space
    return warn(entry.key, "unknown key " + in_quotes(name) + did_you_mean(name, names) + " is ignored");
  }

  // Those that a merge key ("<<: *common") brings come first, so that the mapping's own override them.
  std::vector<Entry> entries(const YAML::Node& node, const std::string& what, int depth = 0) {
    std::vector<Entry> merged, own;
    if (!node.IsDefined() || node.IsNull() || depth > kMaxMergeDepth || ++values_ > kMaxValues) return {};
    if (depth > 0 && node.IsSequence()) {
      for (size_t i = node.size(); i > 0; --i)
        for (const Entry& entry : entries(node[i - 1], what, depth + 1)) merged.push_back(entry);
      return merged;
    }
    if (!node.IsMap()) {
      warn(node, what + " is a mapping");
      return {};
    }
    std::set<std::string> seen;
    for (const auto& entry : node) {
      if (++values_ > kMaxValues) break;
      const std::string name = entry.first.IsScalar() ? entry.first.Scalar() : "";
      if (!seen.insert(name).second) warn(entry.first, what + ": " + in_quotes(name) + " is given twice");
      if (name != "<<") own.push_back({name, entry.first, entry.second});
      else
        for (const Entry& one : entries(entry.second, what, depth + 1)) merged.push_back(one);
    }
    for (const Entry& entry : own) merged.push_back(entry);
    return merged;
  }

  std::string text(const Entry& entry) {
    if (entry.value.IsScalar()) return entry.value.Scalar();
    if (!entry.value.IsNull()) warn(entry.key, entry.name + " is plain text");
    return "";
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

  void add_endpoint(const YAML::Node& node, RegistryMirror& mirror) {
    if (++values_ > kMaxValues || node.IsNull()) return;
    const std::string endpoint(node.IsScalar() ? trim(node.Scalar()) : "");
    if (!node.IsScalar()) mirror.fault = warn(node, "endpoint is a list of plain text");
    else if (const auto url = parse_endpoint(endpoint)) mirror.endpoints.push_back(endpoint);
    else if (!endpoint.empty()) mirror.fault = warn(node, url.error().message);
  }

  void add_rewrite(const Entry& rule, RegistryMirror& mirror) {
    if (!rule.value.IsScalar()) warn(rule.key, "a rewrite is a pattern and plain text");
    else if (const auto tried = rewrite("", rule.name, ""); !tried) warn(rule.key, tried.error().message);
    else mirror.rewrites.emplace_back(rule.name, rule.value.Scalar());
  }

  RegistryMirror mirror_of(const Entry& entry) {
    RegistryMirror mirror;
    const std::string what = "the mirror " + in_quotes(http::without_credentials(entry.name));
    if (!entry.value.IsNull() && !entry.value.IsMap()) mirror.fault = at(entry.key, what + " is a mapping");
    for (const Entry& field : entries(entry.value, what)) {
      if (field.name == "endpoint") {
        mirror.endpoints.clear();
        if (!field.value.IsSequence()) add_endpoint(field.value, mirror);
        else
          for (const auto& item : field.value) add_endpoint(item, mirror);
      } else if (field.name == "rewrite") {
        for (const Entry& rule : entries(field.value, "rewrite")) add_rewrite(rule, mirror);
      } else {
        mirror.fault = unknown(field, {"endpoint", "rewrite"});
      }
    }
    return mirror;
  }

  Credentials auth_of(const YAML::Node& node) {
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
      else if (!field.value.IsNull() && !YAML::convert<bool>::decode(field.value, tls.insecure_skip_verify))
        warn(field.key, "insecure_skip_verify is true or false");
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
  size_t values_ = 0;
};

// Changes whenever the file does. Empty if there is no file.
std::string stamp_of_file(const std::string& path) {
  struct stat st {};
  if (path.empty() || ::stat(path.c_str(), &st) != 0) return "";
  return std::to_string(st.st_ino) + " " + std::to_string(st.st_size) + " " + std::to_string(st.st_mtim.tv_sec) + "." +
         std::to_string(st.st_mtim.tv_nsec) + " " + std::to_string(st.st_ctim.tv_sec) + "." +
         std::to_string(st.st_ctim.tv_nsec);
}

Result<ParsedRegistries> read_registries(const std::string& path) {
  return parse_registries(TRY(os::read_file(path, kMaxFile)), path);
}

}  // namespace

Result<ParsedRegistries> parse_registries(std::string_view text, const std::string& path) {
  try {
    return RegistriesReader(path).read(YAML::Load(std::string(text)));
  } catch (const YAML::Exception& e) {
    return Error(Reason::kInvalid, path + ":" + std::to_string(e.mark.line + 1) + ": " + e.msg);
  }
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
