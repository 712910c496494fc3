#include "lib/crypto/sops.h"

#include <algorithm>
#include <cmath>

#include "lib/base/decimal.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"
#include "lib/crypto/sops_tree.h"
#include "lib/json/json_text.h"
#include "lib/json/yaml.h"

namespace skerry::crypt {
namespace {

constexpr std::string_view kSealedValue = "ENC[AES256_GCM,data:";
constexpr size_t kLongestSopsPath = 4096, kLongestWrappedKey = 1024, kMostWrappedKeys = 2000;

Error bad_sops(const std::string& why) { return {Reason::kBadRequest, "SOPS: " + why}; }

// Removes SOPS's own entries from a document, and gives them.
Json take_sops_metadata(SopsNode& document, bool flat) {
  Json out = Json::object();
  std::erase_if(document.children, [&](const SopsNode& entry) {
    if (flat ? !entry.key.starts_with("sops_") : entry.key != "sops") return false;
    if (flat) out[entry.key.substr(5)] = entry.value;
    else out = to_json(entry);
    return true;
  });
  return out;
}

Result<std::string> sops_data_key(const Json& metadata, const std::vector<AgeKey>& keys) {
  const Json& groups = json::list_of(metadata, "key_groups");
  if (groups.size() > 1) return bad_sops("a key that is split among key groups is not supported");
  std::vector<std::string> wrapped;
  for (const Json& entry : json::list_of(groups.empty() ? metadata : groups[0], "age"))
    wrapped.push_back(json::str(entry, "enc"));
  for (const auto& [name, value] : json::object_or_empty(metadata).items())
    if (name.starts_with("age__list_") && name.ends_with("__map_enc")) wrapped.push_back(json::str(metadata, name));
  if (wrapped.size() > kMostWrappedKeys) return bad_sops("too many recipients");
  for (const std::string& one : wrapped)
    if (auto key = age_decrypt(one.substr(0, kLongestWrappedKey), keys)) return key;
  return Error(Reason::kForbidden, wrapped.empty()
                                       ? "SOPS: the file has no age recipient; PGP and key services are not supported: "
                                         "add an age recipient with `sops rotate --in-place --add-age RECIPIENT FILE`"
                                       : "SOPS: the file is encrypted for none of the age keys");
}

// ENC[AES256_GCM,data:...,iv:...,tag:...,type:str], which is bound to its `place`.
Result<Json> open_sops_value(std::string_view text, const std::string& key, const std::string& place) {
  const Error changed = bad_sops("the value at " + in_quotes(place) + " has been changed or moved");
  const auto fields = split(text, ',');
  if (fields.size() != 5 || !text.starts_with(kSealedValue)) return changed;
  auto bytes = [&](size_t i) { return base64_decode(fields[i].substr(fields[i].find(':') + 1)).value_or(""); };
  const auto plain = open_authenticated(EVP_aes_256_gcm(), key, bytes(2), place, bytes(1) + bytes(3));
  if (!plain) return changed;
  const std::string_view type = fields[4];
  if (type == "type:str]" || type == "type:bytes]" || type == "type:time]") return Json(*plain);
  if (type == "type:int]" && parse_int(*plain)) return Json(*parse_int(*plain));
  if (type == "type:float]" && parse_double(*plain)) return Json(*parse_double(*plain));
  if (type == "type:bool]" && parse_bool(*plain)) return Json(*parse_bool(*plain));
  return changed;
}

// Opens the values in their order, and gathers what the MAC is of.
struct SopsOpener {
  std::string key;
  bool only_encrypted;
  std::string covered{};

  static std::string_view text_of(const SopsNode& node) {
    return node.value.is_string() ? node.value.get_ref<const std::string&>() : std::string_view();
  }

  Result<void> open(SopsNode& node, const std::string& place) {
    if (place.size() > kLongestSopsPath) return bad_sops("the keys are too long");
    // A comment in a list is written as one of its items.
    if (node.value.is_array())
      std::erase_if(node.children, [](const SopsNode& item) {
        return text_of(item).starts_with(kSealedValue) && text_of(item).ends_with(",type:comment]");
      });
    for (SopsNode& child : node.children) TRY(open(child, node.value.is_object() ? place + child.key + ":" : place));
    Json& value = node.value;
    if (text_of(node).starts_with(kSealedValue)) value = TRY(open_sops_value(text_of(node), key, place));
    else if (only_encrypted) return {};
    if (value.is_boolean()) covered += value.get<bool>() ? "True" : "False";
    else if (value.is_number_float() && std::isfinite(value.get<double>()))
      covered += decimal_fixed(value.get<double>());
    else if (value.is_number()) covered += json::dump(value);
    else covered += text_of(node);
    return {};
  }
};

std::string write_plain(const SopsNode& document, SopsFormat format) {
  if (format == SopsFormat::kYaml) return json::dump_yaml(to_json(document));
  if (format == SopsFormat::kJson) return json::dump_json(to_json(document)) + "\n";
  if (format == SopsFormat::kBinary) return json::str(to_json(document), "data");
  std::string out;
  for (const SopsNode& entry : document.children) {
    out += entry.key + "=";
    for (char c : SopsOpener::text_of(entry)) out += c == '\n' ? "\\n" : std::string(1, c);
    out += '\n';
  }
  return out;
}

}  // namespace

SopsFormat sops_format(std::string_view path) {
  if (path.ends_with(".yaml") || path.ends_with(".yml")) return SopsFormat::kYaml;
  return path.ends_with(".json")  ? SopsFormat::kJson
         : path.ends_with(".env") ? SopsFormat::kDotenv
                                  : SopsFormat::kBinary;
}

bool is_sops(std::string_view bytes) {
  const auto decoded = decode_user_bytes(bytes);
  const std::string_view text = decoded ? std::string_view(*decoded) : bytes;
  auto has = [&](std::string_view part) { return text.find(part) != text.npos; };
  if (!has(kSealedValue)) return false;
  return has("\nsops:") || text.starts_with("sops:") || has("\nsops_mac=") || has("\n[sops]") ||
         (trim(text).starts_with('{') && has("\"sops\":"));
}

Result<std::string> sops_decrypt(std::string_view text, SopsFormat format, const std::vector<AgeKey>& keys) {
  if (text.find("\n[sops]") != text.npos) return bad_sops("INI files are not supported");
  std::vector<SopsNode> documents = TRY(read_sops_tree(text, format));
  std::erase_if(documents, [](const SopsNode& document) { return document.value.is_null(); });
  Json metadata;  // every document has the same
  for (SopsNode& document : documents) {
    metadata = take_sops_metadata(document, format == SopsFormat::kDotenv);
    if (!metadata.contains("mac")) return bad_sops("a document of the file is not one of SOPS");
  }
  const std::string key = TRY(sops_data_key(metadata, keys));
  SopsOpener opener{
      key, json::boolean(metadata, "mac_only_encrypted") || json::str(metadata, "mac_only_encrypted") == "true"};
  if (opener.only_encrypted) opener.covered = sha256("sops");  // so the setting cannot be switched unnoticed
  std::vector<std::string> plain;
  for (SopsNode& document : documents) {
    TRY(opener.open(document, ""));
    plain.push_back(write_plain(document, format));
  }
  const auto mac = open_sops_value(json::str(metadata, "mac"), key, json::str(metadata, "lastmodified"));
  if (!mac || !mac->is_string() ||
      !same_secret(to_lower(mac->get<std::string>()), hex_encode(hash_with(EVP_sha512(), opener.covered))))
    return bad_sops("MAC mismatch: the file has been changed without sops");
  return join(plain, "---\n");
}

}  // namespace skerry::crypt
