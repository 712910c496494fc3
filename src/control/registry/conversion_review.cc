#include "control/registry/conversion_review.h"

#include <algorithm>

#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::registry {
namespace {

constexpr std::string_view kReviewGroup = "apiextensions.k8s.io/";

std::string kind_with_version(const Json& object) {
  return json::str(object, "apiVersion") + ", Kind=" + json::str(object, "kind");
}

// As Go names what JSON becomes.
std::string go_type(const Json& value) {
  switch (value.type()) {
    case Json::value_t::null:
      return "<nil>";
    case Json::value_t::object:
      return "map[string]interface {}";
    case Json::value_t::array:
      return "[]interface {}";
    case Json::value_t::string:
      return "string";
    case Json::value_t::boolean:
      return "bool";
    case Json::value_t::number_float:
      return "float64";
    default:
      return "int64";
  }
}

// What is wrong with the answer as a whole; "" if nothing.
std::string problem_of_answer(const Json& review, const Json& answer) {
  const bool is_v1 = json::str(review, "apiVersion").ends_with("/v1");
  const std::string expected = kind_with_version(review), got = kind_with_version(answer);
  if (is_v1 && got != expected) return "expected webhook response of " + expected + ", got " + got;
  const Json& response = json::find(answer, "response");
  if (!response.is_object()) return "no response provided";
  const std::string uid = json::str(review, {"request", "uid"}), named = json::str(response, "uid");
  if (is_v1 && uid != named) return "expected response.uid=" + in_quotes(uid) + ", got " + in_quotes(named);
  const std::string status = json::str(response, {"result", "status"});
  if (status == "Success") return "";
  if (std::string message = json::str(response, {"result", "message"}); !message.empty()) return message;
  return "response.result.status was '" + status + "', not 'Success'";
}

std::string problem_of_texts(const std::string& field, const Json& before, const Json& after) {
  if (!after.is_object()) return "invalid metadata." + field + " of type " + go_type(after) + " in converted object";
  for (const auto& [key, value] : after.items())
    if (!value.is_string())
      return "metadata." + field + "[" + key + "] must be a string, but is " + go_type(value) + " in converted object";
  if (after == before) return "";  // what an older server took may stay
  api::FieldErrors errors;
  if (field == "labels") api::validate_labels(errors, "metadata.labels", after);
  else api::validate_annotations(errors, "metadata.annotation", after);
  std::vector<std::string> all;
  for (const ErrorCause& c : errors.causes()) all.push_back(c.field + ": " + c.message);
  return all.size() > 1 ? "[" + join(all, ", ") + "]" : join(all, "");
}

// `made` gets the metadata that `asked` had. What is wrong: what it is called, and why.
std::pair<const char*, std::string> problem_of_object(const Json& asked, const std::string& to_version, Json& made) {
  const std::string version = json::str(made, "apiVersion"), kind = json::str(asked, "kind");
  if (version != to_version)
    return {"object", "invalid groupVersion (expected " + to_version + ", received " + version + ")"};
  if (std::string got = json::str(made, "kind"); got != kind)
    return {"object", "invalid kind (expected " + kind + ", received " + got + ")"};
  for (auto [key, name] : {std::pair("name", "name"), {"namespace", "namespace"}, {"uid", "UID"}}) {
    const std::string was = json::str(asked, {"metadata", key}), is = json::str(made, {"metadata", key});
    if (was != is) return {"object", std::string("must have the same ") + name + ": " + was + " != " + is};
  }
  const Json given = json::find(made, "metadata");
  if (given.is_null()) return {"metadata", "missing metadata in converted object"};
  if (!given.is_object()) return {"metadata", "invalid metadata of type " + go_type(given) + " in converted object"};
  Json metadata = json::object_or_empty(json::find(asked, "metadata"));
  for (const char* field : {"labels", "annotations"}) {
    const Json& texts = json::find(given, field);
    if (texts.is_null()) {
      metadata.erase(field);
      continue;
    }
    if (std::string why = problem_of_texts(field, json::find(metadata, field), texts); !why.empty())
      return {"metadata", std::move(why)};
    metadata[field] = texts;
  }
  made["metadata"] = std::move(metadata);
  return {"", ""};
}

}  // namespace

Error conversion_error(const Json& review, const std::string& what) {
  const Json& objects = json::array_or_empty(json::find(review, {"request", "objects"}));
  return Error(Reason::kUnknown,
               "conversion webhook for " + (objects.empty() ? "" : kind_with_version(objects[0])) + " " + what);
}

Result<Json> make_review(const Json& webhook, const std::string& uid, const std::string& to_version,
                         std::vector<Json> objects) {
  for (const Json& version : json::array_or_empty(json::find(webhook, "conversionReviewVersions")))
    if (version == "v1" || version == "v1beta1")
      return Json{
          {"apiVersion", std::string(kReviewGroup) + version.get<std::string>()},
          {"kind", "ConversionReview"},
          {"request", {{"uid", uid}, {"desiredAPIVersion", to_version}, {"objects", Json(std::move(objects))}}}};
  return Error(Reason::kUnknown, "no supported conversion review versions");
}

Result<std::vector<Json>> take_converted(const Json& review, Json answer) {
  if (std::string why = problem_of_answer(review, answer); !why.empty())
    return conversion_error(review, "failed: " + why);
  const Json& asked = json::find(review, {"request", "objects"});
  const std::string to_version = json::str(review, {"request", "desiredAPIVersion"});
  Json made = json::array_or_empty(json::find(answer, {"response", "convertedObjects"}));
  if (made.size() != asked.size())
    return conversion_error(
        review, "returned " + std::to_string(made.size()) + " objects, expected " + std::to_string(asked.size()));
  std::vector<Json> objects;
  for (size_t i = 0; i < made.size(); ++i) {
    if (const auto [what, why] = problem_of_object(asked[i], to_version, made[i]); !why.empty()) {
      const std::string where = asked.size() > 1 ? "converted object at index " + std::to_string(i) : what;
      return conversion_error(review, "returned invalid " + where + ": " + why);
    }
    objects.push_back(std::move(made[i]));
  }
  return objects;
}

}  // namespace skerry::registry
