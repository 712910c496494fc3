// Values that only a site knows: those that SOPS has encrypted, and those of its own ConfigMaps and Secrets. Pure.
//
// A hub puts a placeholder in their place. Whatever contains the placeholder is neither fetched nor judged at the hub.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::gitops {

// It is valid in names, URLs and YAML.
inline constexpr char kSiteValue[] = "value-of-the-site";
inline constexpr std::string_view kEncryptedValue = "ENC[AES256_GCM,";

inline bool has_site_value(std::string_view text) { return text.find(kSiteValue) != text.npos; }

// Replaces the encrypted values of an object, also those inside the data of a Secret.
void mask_encrypted_values(Json& object);

// Adds the names of Flux's variables that `text` uses without a default.
void collect_flux_variables(std::string_view text, std::set<std::string>& names);

}  // namespace skerry::gitops
