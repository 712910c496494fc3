// Options: the settings from the hub, which apply where the machine has none of its own.
#include "app/config/k3s_table.h"
#include "app/config/options.h"
#include "lib/base/strings.h"
#include "ops/disk_key/key_store.h"
#include "ops/node_settings/store.h"

namespace skerry::app {
namespace {

// YAML reads 0644 as 420 and 1.30 as 1.3, so a setting that takes text accepts no number.
Result<std::vector<std::string>> values_from_hub(const Option& option, const Json& value) {
  const bool is_list = option.type == OptionType::kList, takes_text = is_list || option.type == OptionType::kString;
  if (value.is_string()) return is_list ? comma_items(value.get<std::string>()) : std::vector{value.get<std::string>()};
  if (value.is_array() && json::strings(value).size() == value.size()) return json::strings(value);
  if (!takes_text && (value.is_number() || value.is_boolean())) return std::vector{json::dump(value)};
  return Error(Reason::kBadRequest, std::string(kFromHub) + ": " + std::string(option.name) +
                                        (value.is_null() ? " must be one line of text" : ": put the value in quotes"));
}

}  // namespace

Status Options::load_hub_settings() {
  // Every command passes here before it reads the data directory.
  if (!text("data-dir").empty()) disk_key::KeyStore(text("data-dir"), text("run-dir"), text("tpm")).use_lazily();
  if (!has("enroll")) return {};
  const Json settings = TRY(hub_settings_.empty() ? node_settings::SettingsStore(text("data-dir")).in_effect()
                                                  : json::parse_json(hub_settings_));
  for (const auto& setting : settings.items()) {
    // Others are for servers, or for a later version.
    const Option* option = find(setting.key());
    if (option == nullptr || given(option->name)) continue;
    const std::vector<std::string> values = TRY(values_from_hub(*option, setting.value()));
    TRY(set(*option, values, std::string(kFromHub), false));
  }
  return {};
}

}  // namespace skerry::app
