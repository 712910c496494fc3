#include "control/admission/review.h"

#include "kube/api/request.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"

namespace skerry::admission {
namespace {

constexpr std::string_view kGroup = "admission.k8s.io/";

Error wrong(const std::string& what) { return Error(Reason::kServiceUnavailable, what); }
Error wrong_response(const std::string& what) { return wrong("received invalid webhook response: " + what); }
Error wrong_patch(const std::string& what) { return wrong("received undecodable patch in webhook response: " + what); }

// "admission.k8s.io/v1, Kind=AdmissionReview", as Go prints it.
std::string kind_text(const Json& answer) {
  const std::string version = json::str(answer, "apiVersion");
  return (version.find('/') == version.npos ? "/" : "") + version + ", Kind=" + json::str(answer, "kind");
}

Status check_patch(const Json& response, bool mutating) {
  const bool has_patch = !json::str(response, "patch").empty(),
             has_type = json::find(response, "patchType").is_string();
  if (!mutating && has_patch) return wrong_response("validating webhook may not return response.patch");
  if (!mutating && has_type) return wrong_response("validating webhook may not return response.patchType");
  if (has_patch && !has_type) return wrong_response("webhook returned response.patch but not response.patchType");
  if (!has_patch && has_type) return wrong_response("webhook returned response.patchType but not response.patch");
  const std::string type = json::str(response, "patchType");
  if (has_type && type.empty()) return wrong_response("webhook returned invalid response.patchType of \"\"");
  if (has_type && type != "JSONPatch") return wrong("unsupported patch type " + in_quotes(type));
  return {};
}

}  // namespace

std::string review_version(const Json& versions) {
  for (const std::string& version : json::strings(versions))
    if (version == "v1" || version == "v1beta1") return version;
  return "";
}

Json make_review(const std::string& version, const std::string& uid, Json request, const Json* object,
                 const Json* existing) {
  request["uid"] = uid;
  request["object"] = object ? *object : Json();
  request["oldObject"] = existing ? *existing : Json();
  if (!request.contains("options")) request["options"] = nullptr;
  return {{"apiVersion", std::string(kGroup) + version}, {"kind", "AdmissionReview"}, {"request", std::move(request)}};
}

Result<Verdict> read_review(const Json& answer, const std::string& version, const std::string& uid, bool mutating) {
  const Json& response = json::find(answer, "response");
  if (!response.is_object()) return wrong_response("webhook response was absent");
  if (version == "v1") {  // the older one was never looked at so closely
    if (const std::string given = json::str(response, "uid"); given != uid)
      return wrong_response("expected response.uid=" + in_quotes(uid) + ", got " + in_quotes(given));
    const std::string wanted = std::string(kGroup) + "v1, Kind=AdmissionReview";
    if (const std::string given = kind_text(answer); given != wanted)
      return wrong_response("expected webhook response of " + wanted + ", got " + given);
    TRY(check_patch(response, mutating));
  }
  Verdict verdict;
  verdict.allowed = json::boolean(response, "allowed");
  verdict.result = json::find(response, "status");
  verdict.warnings = json::strings(json::find(response, "warnings"));
  for (const auto& [key, value] : json::object_or_empty(json::find(response, "auditAnnotations")).items())
    if (value.is_string()) verdict.annotations[key] = value.get<std::string>();
  const std::string encoded = mutating ? json::str(response, "patch") : "";
  if (encoded.empty()) return verdict;
  const auto text = base64_decode(encoded);
  if (!text) return wrong_patch("illegal base64 data");
  auto patch = json::parse_json_body(*text);
  if (!patch) return wrong_patch(patch.error().message);
  if (!patch->is_array() && !patch->is_null()) return wrong_patch("it is not a list of operations");
  if (!patch->empty()) verdict.patch = std::move(*patch);
  return verdict;
}

Error denied(const std::string& name, const Json& result) {
  const std::string by = "admission webhook " + in_quotes(name) + " denied the request";
  const std::string message = json::str(result, "message"), reason = json::str(result, "reason");
  int64_t code = json::integer(result, "code");
  if (code < 400 || code > 599) code = 400;
  Error error = api::error_from_status(result.is_object() ? result : Json::object(), static_cast<int>(code));
  // What the webhook did not say is not made up.
  if (reason_from_name(reason) == Reason::kUnknown) error.reason = Reason::kUnknown;
  error.code = static_cast<int>(code);
  error.message = !message.empty()  ? by + ": " + message
                  : !reason.empty() ? by + ": " + reason
                                    : by + " without explanation";
  return error;
}

}  // namespace skerry::admission
