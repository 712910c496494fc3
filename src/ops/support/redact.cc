#include "ops/support/redact.h"

#include "lib/base/strings.h"

namespace skerry::support {
namespace {

enum class Shown { kAll, kHarmlessFields, kNothing };

// Whatever is below these is the user's, also where it has the name of a harmless field.
constexpr std::string_view kFreeForm =
    " annotations args binaryData command data live options parameters patches progress set stringData values "
    "variables "
    "volumeAttributes wanted ";
constexpr std::string_view kPlainParts =
    " affinity capabilities capacity hard labels limits matchExpressions nodeAffinity nodeSelector requests selector "
    "taints tolerations ";
constexpr std::string_view kHarmlessFields =
    " accessModes addresses apiGroup apiVersion branch chart commit dependsOn drift driver duration file format host "
    "image interval ipFamilies key kind maxSurge maxUnavailable medium name namespace path port protocol "
    "provisioner pruneLimit repo revision schedule scheme semver sessionAffinity sizeLimit source tag timeZone "
    "timeout type uid url version ";

bool is_among(std::string_view words, const std::string& word) { return words.find(" " + word + " ") != words.npos; }

bool is_harmless(const std::string& field) {
  for (const char* end : {"Name", "Namespace", "Policy", "Path", "Mode", "Type", "Port", "IP", "IPs", "CIDR", "CIDRs"})
    if (field.ends_with(end)) return true;
  return is_among(kHarmlessFields, field);
}

Shown shown_below(const std::string& field, const Json& parent, Shown above) {
  if (field == "values" && parent.contains("operator")) return above;
  if (above == Shown::kNothing || is_among(kFreeForm, field)) return Shown::kNothing;
  // A container's last words are a part of its log.
  if (field == "message" && parent.contains("exitCode") && json::str(parent, "reason") != "StartError")
    return Shown::kNothing;
  // A hook's secret may be its path.
  if (field == "webhooks" || field == "web" || field == "clientConfig") return Shown::kNothing;
  if (field == "spec" || field == "template") return Shown::kHarmlessFields;
  return is_among(kPlainParts, field) ? Shown::kAll : above;
}

void hide_value(Json& value, const std::string& name, Scrubber& scrubber) {
  const std::string text = value.is_string() ? value.get<std::string>() : json::dump(value);
  if (names_a_secret(name)) scrubber.learn(text);
  else scrubber.suspect(text);
  if (!text.empty()) value = kHidden;
}

void redact_field(const std::string& field, Json& value, Shown shown, Scrubber& scrubber) {
  if (value.is_object()) {
    if (names_a_secret(json::str(value, "name"))) scrubber.learn(json::str(value, "value"));
    for (auto it = value.begin(); it != value.end(); ++it)
      redact_field(it.key(), *it, shown_below(it.key(), value, shown), scrubber);
  } else if (value.is_array()) {
    if (shown == Shown::kNothing) scrubber.suspect(join(json::strings(value), " "));  // "--password", "x"
    for (Json& item : value) redact_field(field, item, shown, scrubber);
  } else if (value.is_number()) {
    if (shown == Shown::kNothing) hide_value(value, field, scrubber);
  } else if (value.is_string()) {
    std::string& text = value.get_ref<std::string&>();
    if (shown == Shown::kNothing || (shown == Shown::kHarmlessFields && !is_harmless(field))) {
      hide_value(value, field, scrubber);
    } else if (const size_t query = text.find('?'); field == "path" && query != text.npos) {
      scrubber.suspect(text.substr(query));
      text.replace(query + 1, text.npos, kHidden);
    } else if (field == "url" || field == "repo") {
      scrubber.suspect(text);
    } else if (is_among(" name image uid revision stableRevision tree digest creationTimestamp ", field)) {
      scrubber.acquit(text);
    }
  }
}

void redact_secret(Json& secret, Scrubber& scrubber) {
  if (!json::find(secret, "data").is_object()) return;
  Json& data = secret["data"];
  for (auto it = data.begin(); it != data.end(); ++it) {
    if (it->is_string() && !is_among(" namespace ca.crt description expiration site labels ", it.key()))
      scrubber.learn(base64_decode(it->get<std::string>()).value_or(""));
    *it = "-";
  }
}

}  // namespace

void redact(std::string_view resource, Json& object, Scrubber& scrubber) {
  if (!object.is_object()) return;
  if (json::find(object, "metadata").is_object()) object["metadata"].erase("managedFields");
  if (resource == "secrets") redact_secret(object, scrubber);
  for (auto it = object.begin(); it != object.end(); ++it) {
    const bool stays = resource == "events" || it.key() == "metadata" || it.key() == "status";
    redact_field(it.key(), *it, stays ? Shown::kAll : shown_below(it.key(), object, Shown::kHarmlessFields), scrubber);
  }
}

void scrub_strings(Json& value, const Scrubber& scrubber) {
  if (value.is_string()) value = scrubber.scrub(value.get_ref<const std::string&>());
  else if (value.is_structured())
    for (Json& item : value) scrub_strings(item, scrubber);
}

}  // namespace skerry::support
