// create configmap and create secret.
#include <dirent.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "delivery/kustomize/kustomize.h"
#include "kube/api/validate_names.h"
#include "kube/auth/certificates.h"
#include "kubectl/commands/create/generator.h"
#include "kubectl/commands/objects.h"
#include "kubectl/commands/sources.h"
#include "kubectl/commands/values.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/go_format.h"
#include "lib/json/json_text.h"
#include "lib/os/files.h"

namespace skerry::kubectl {

namespace {

constexpr std::string_view kConfigMapText =
    "Create a config map from files, folders, literal values and files of environment variables. The key of a file is "
    "its name unless "
    "--from-file=key=path says otherwise; of a folder every regular file whose name can be a key is taken.";

// A string survives JSON only if it is UTF-8.
bool is_utf8(const std::string& text) {
  auto read = json::parse_json(json::dump(Json(text)));
  return read && *read == Json(text);
}

class Data {
 public:
  // `file_key`: of a file for which --from-file names none; empty: the file's name.
  Data(Session& s, std::string kind, std::string name, std::string file_key = "")
      : s_(s), kind_(std::move(kind)), name_(std::move(name)), file_key_(std::move(file_key)) {}
  std::map<std::string, std::string> values;

  Status read() {
    for (auto& entry : s_.flags.list("from-file")) TRY(from_file(entry));
    if (!s_.flags.has("from-literal")) return {};
    for (auto& entry : s_.flags.list("from-literal")) {
      auto eq = entry.find('=');
      if (eq == std::string::npos) return plain_error("invalid literal source " + entry + ", expected key=value");
      if (eq == 0) return plain_error("invalid literal source " + entry + ", expected key=value");
      std::string value = entry.substr(eq + 1);
      TRY(add(entry.substr(0, eq), value));
    }
    for (auto& path : s_.flags.list("from-env-file")) TRY(from_env_file(path));
    return {};
  }

  Status add(const std::string& key, std::string value) {
    if (auto trouble = in_one_line(api::config_key_problem(key), ","); !trouble.empty())
      return plain_error(
          json::go_quote(key) +
          (kind_ == "Secret" ? " is not valid key name for a Secret " : " is not a valid key name for a ConfigMap: ") +
          trouble);
    if (!values.emplace(key, std::move(value)).second)  // the one that was there stays
      return plain_error(kind_ == "Secret"
                             ? "cannot add key " + key + ", another key by that name already exists"
                             : "cannot add key \"" + key + "\", another key by that name already exists in " +
                                   (is_utf8(values[key]) ? "Data" : "BinaryData") + " for " + kind_ + " \"" + name_ +
                                   "\"");
    return {};
  }

 private:
  Status from_file(const std::string& entry) {
    auto eq = entry.find('=');
    if (std::count(entry.begin(), entry.end(), '=') > 1)
      return plain_error("key names or file paths cannot contain '='");
    std::string key, path = entry;
    if (eq != std::string::npos) {
      if (eq == 0) return plain_error("key name for file path " + entry.substr(1) + " missing");
      if (eq + 1 == entry.size()) return plain_error("file path for key name " + entry.substr(0, eq) + " missing");
      key = entry.substr(0, eq);
      path = entry.substr(eq + 1);
    }
    struct stat st;
    if (::stat(path.c_str(), &st) != 0) return plain_error("error reading " + path + ": no such file or directory");
    if (S_ISDIR(st.st_mode)) {
      if (!key.empty()) return plain_error("cannot give a key name for a directory path");
      auto names = os::list_directory(path);
      if (!names) return plain_error("error listing files in " + path + ": " + names.error().message);
      std::ranges::sort(*names);
      for (const std::string& name : *names) {
        const std::string file = path + "/" + name;
        if (::lstat(file.c_str(), &st) != 0) return errno_error("error reading " + file, errno);
        if (!S_ISREG(st.st_mode)) continue;
        auto text = TRY(read_text(file, s_.in));
        TRY(add(name, std::move(text)));
      }
      return {};
    }
    auto text = TRY(read_text(path, s_.in));
    if (key.empty()) key = file_key_.empty() ? std::filesystem::path(path).filename().string() : file_key_;
    return add(key, std::move(text));
  }

  Status from_env_file(const std::string& path) {
    struct stat st;
    if (::stat(path.c_str(), &st) != 0) return plain_error("error reading " + path + ": no such file or directory");
    if (S_ISDIR(st.st_mode)) return plain_error("env config file cannot be a directory");
    const std::string text = TRY(in_file(path, decode_user_text(TRY(read_text(path, s_.in)))));
    for (const auto& [number, line] : TRY(user_lines(text))) {
      auto eq = line.find('=');
      std::string key(line.substr(0, eq));
      if (auto trouble = env_name_trouble(key); !trouble.empty())
        return in_file(path, error_at_line(number, json::go_quote(key) + " is not a valid key name: " + trouble));
      if (eq != std::string_view::npos) {
        TRY(add(key, std::string(line.substr(eq + 1))));
      } else {
        const char* value = std::getenv(key.c_str());
        TRY(add(key, value ? value : ""));
      }
    }
    return {};
  }

  Session& s_;
  std::string kind_, name_, file_key_;
};

std::vector<Flag> data_flags() {
  using enum FlagType;
  return {
      {"append-hash", 0, kBool, "false",
       "End the name with a hash of the content, so that new content gets a new name."},
      {"from-env-file", 0, kStrings, "", "Take entries from a file with one KEY=VALUE on each line. Repeatable."},
      {"from-file", 0, kStrings, "",
       "Take an entry from a file: PATH uses the file's name as key, KEY=PATH sets the key. A directory gives one "
       "entry for each regular file in it. Repeatable."},
      {"from-literal", 0, kArray, "", "One entry, written KEY=VALUE. Repeatable."},
  };
}

Status check_sources(Session& s) {
  if (!s.flags.list("from-env-file").empty() &&
      (!s.flags.list("from-file").empty() || !s.flags.list("from-literal").empty()))
    return plain_error("from-env-file cannot be combined with from-file or from-literal");
  return {};
}

// ---- configmap ----

Result<int> run_configmap(Session& s) {
  auto name = TRY(one_name(s));
  TRY(check_sources(s));
  Data data(s, "ConfigMap", name);
  TRY(data.read());
  Json object = {{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", {{"name", name}}}};
  for (auto& [key, value] : data.values) {
    // What is no UTF-8 goes to binaryData.
    if (is_utf8(value)) object["data"][key] = value;
    else object["binaryData"][key] = base64_encode(value);
  }
  if (s.flags.boolean("append-hash")) object["metadata"]["name"] = name + "-" + kustomize::content_hash(object);
  return create_generated(s, mapping_of("v1", "configmaps", "ConfigMap", true), std::move(object),
                          "failed to create configmap: ");
}

// ---- secrets ----

Result<int> finish_secret(Session& s, const std::string& name, const std::string& type,
                          const std::map<std::string, std::string>& values) {
  Json object = {{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", {{"name", name}}}};
  if (!type.empty()) object["type"] = type;
  for (auto& [key, value] : values) object["data"][key] = base64_encode(value);
  if (s.flags.boolean("append-hash")) object["metadata"]["name"] = name + "-" + kustomize::content_hash(object);
  return create_generated(s, mapping_of("v1", "secrets", "Secret", true), std::move(object),
                          "failed to create secret ");
}

std::vector<Flag> generic_flags() {
  return std::vector<Flag>{
             {"type", 0, FlagType::kString, "", "Value of the Secret's type field. Empty means Opaque."}} +
         data_flags() + generator_flags();
}
Result<int> run_generic(Session& s) {
  auto name = TRY(one_name(s));
  TRY(check_sources(s));
  Data data(s, "Secret", name);
  TRY(data.read());
  return finish_secret(s, name, s.flags.text("type"), data.values);
}

std::vector<Flag> tls_flags() {
  using enum FlagType;
  return std::vector<Flag>{
             {"append-hash", 0, kBool, "false",
              "End the name with a hash of the content, so that new content gets a new name."},
             {"cert", 0, kString, "", "PEM file with the certificate chain."},
             {"key", 0, kString, "", "PEM file with the certificate's private key."},
         } +
         generator_flags();
}
Result<int> run_tls(Session& s) {
  auto name = TRY(one_name(s));
  if (s.flags.text("key").empty() || s.flags.text("cert").empty()) return plain_error("key and cert must be specified");
  auto read = [&](const char* flag) -> Result<std::string> {
    std::string path = s.flags.text(flag);
    auto text = read_text(path, s.in);
    if (!text) return plain_error("Cannot read file " + path + ", open " + path + ": no such file or directory");
    // A PEM file that every program can read is stored byte for byte, as by the stock client.
    const bool readable = text->starts_with("-----BEGIN ") || text->find("\n-----BEGIN ") != std::string::npos;
    return readable && text->find('\n') != std::string::npos ? *text : decode_user_bytes(*text).value_or(*text);
  };
  auto cert = TRY(read("cert"));
  auto key = TRY(read("key"));
  bool certificate = cert.find("-----BEGIN CERTIFICATE-----") != std::string::npos;
  if (!certificate && cert.find("PRIVATE KEY-----") != std::string::npos)
    return plain_error(
        "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may "
        "have been switched");
  if (certificate && key.find("-----BEGIN CERTIFICATE-----") != std::string::npos &&
      key.find("PRIVATE KEY-----") == std::string::npos)
    return plain_error("tls: found a certificate rather than a key in the PEM for the private key");
  if (!certificate) return plain_error("tls: failed to find any PEM data in certificate input");
  if (key.find("PRIVATE KEY-----") == std::string::npos)
    return plain_error("tls: failed to find any PEM data in key input");
  if (key.contains("ENCRYPTED")) return plain_error("tls: failed to parse private key");
  if (!auth::key_matches(cert, key)) return plain_error("tls: private key does not match public key");
  return finish_secret(s, name, "kubernetes.io/tls", {{"tls.crt", cert}, {"tls.key", key}});
}

std::vector<Flag> registry_flags() {
  using enum FlagType;
  return std::vector<Flag>{
             {"append-hash", 0, kBool, "false",
              "End the name with a hash of the content, so that new content gets a new name."},
             {"docker-email", 0, kString, "", "Email address of the registry account."},
             {"docker-password", 0, kString, "", "Password or access token of the registry account."},
             {"docker-server", 0, kString, "https://index.docker.io/v1/",
              "Address of the registry that the credentials are for."},
             {"docker-username", 0, kString, "", "Name of the registry account."},
             {"from-file", 0, kStrings, "",
              "Take the credentials from an existing Docker config file: [.dockerconfigjson=]PATH."},
         } +
         generator_flags();
}
Result<int> run_registry(Session& s) {
  auto name = TRY(one_name(s));
  std::map<std::string, std::string> values;
  if (!s.flags.list("from-file").empty()) {
    Data data(s, "Secret", name, ".dockerconfigjson");
    TRY(data.read());
    values = std::move(data.values);
  } else {
    std::string user = s.flags.text("docker-username"), password = s.flags.text("docker-password"),
                email = s.flags.text("docker-email");
    if (user.empty() || password.empty() || s.flags.text("docker-server").empty())
      return plain_error(
          "either --from-file or the combination of --docker-username, --docker-password and --docker-server is "
          "required");
    // The order of fields is that of Docker's own files.
    json::OrderedJson entry = {{"username", user}, {"password", password}};
    if (!email.empty()) entry["email"] = email;
    entry["auth"] = base64_encode(user + ":" + password);
    json::OrderedJson config;
    config["auths"][s.flags.text("docker-server")] = entry;
    values[".dockerconfigjson"] = json::dump_json(config, -1);
  }
  return finish_secret(s, name, "kubernetes.io/dockerconfigjson", values);
}

constexpr Command kGeneric{
    .use =
        "generic NAME [--type=string] [--from-file=[key=]source] [--from-literal=key1=value1] "
        "[--dry-run=server|client|none]",
    .brief = "Make a Secret of arbitrary keys and values",
    .examples =
        "  # From literals\n  kubectl create secret generic login --from-literal=user=anna "
        "--from-literal=password=s3cret\n\n"
        "  # From files\n  kubectl create secret generic keys --from-file=id=./id_ed25519\n",
    .flags = generic_flags,
    .run = run_generic,
};
constexpr Command kTls{
    .use = "tls NAME --cert=path/to/cert/file --key=path/to/key/file [--dry-run=server|client|none]",
    .brief = "Make a Secret of a certificate and its key",
    .examples = "  # From a certificate and its key\n  kubectl create secret tls web --cert=web.crt --key=web.key\n",
    .flags = tls_flags,
    .run = run_tls,
};
constexpr Command kRegistry{
    .use =
        "docker-registry NAME --docker-username=user --docker-password=password --docker-email=email "
        "[--docker-server=string] [--from-file=[key=]source] "
        "[--dry-run=server|client|none]",
    .brief = "Make a Secret with credentials for pulling images",
    .examples =
        "  # For pulling images\n  kubectl create secret docker-registry pull --docker-server=registry.example "
        "--docker-username=u --docker-password=p\n",
    .flags = registry_flags,
    .run = run_registry,
};
constexpr const Command* kSecretChildren[] = {&kRegistry, &kGeneric, &kTls};
constexpr std::string_view kConfigMapAliases[] = {"cm"};

std::vector<Flag> configmap_flags() { return data_flags() + generator_flags(); }

}  // namespace

constexpr Command kCreateConfigMap{
    .use = "configmap NAME [--from-file=[key=]source] [--from-literal=key1=value1] [--dry-run=server|client|none]",
    .brief = "Make a ConfigMap of files and values",
    .text = kConfigMapText,
    .examples =
        "  # A folder\n  kubectl create configmap settings --from-file=conf.d\n\n  # Literals\n  kubectl create "
        "configmap settings --from-literal=color=blue\n\n"
        "  # A file of environment variables\n  kubectl create configmap settings --from-env-file=web.env\n",
    .flags = configmap_flags,
    .run = run_configmap,
    .aliases = kConfigMapAliases,
};
constexpr Command kCreateSecret{
    .use = "secret (docker-registry | generic | tls)",
    .brief = "Make a Secret",
    .text =
        "Create a secret: credentials of a registry, a TLS certificate with its key, or anything else from files and "
        "literals.",
    .examples = "  kubectl create secret generic login --from-literal=user=anna\n",
    .children = kSecretChildren,
};

}  // namespace skerry::kubectl
